/** Runs the conformance suite with Hydrophone, the tool for certifying distributions. It runs e2e.test in a pod. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { XMLParser } from 'fast-xml-parser';
import { placeProgram, shellLayer } from '../testing/image-files.ts';
import { buildImages } from '../testing/image-layout.ts';
import { findPeer } from '../../testing/peers.ts';
import type { TestOutcome } from './report.ts';

/** The suite's programs. Each key is the name to pass to `findPeer`; its value is the file name in the image. */
const programs = {
  'conformance-runner': 'kubeconformance',
  ginkgo: 'ginkgo',
  'e2e.test': 'e2e.test',
  kubectl: 'kubectl',
};
const suiteImage = 'registry.k8s.io/conformance:v1.37.2';
/** The busybox image that Hydrophone uses by default. The conformance tests use another version. */
const busybox = 'registry.k8s.io/e2e-test-images/busybox:1.36.1-1';

/** The programs that a Hydrophone run needs, besides those in the tests' images. */
export const hydrophonePrograms = ['hydrophone', ...Object.keys(programs)];

const layers = {
  shell: shellLayer,
  async suite(root: string): Promise<void> {
    for (const [name, path] of Object.entries(programs)) await placeProgram(name, join(root, 'usr/local/bin', path));
  },
};

/** Builds the images for Hydrophone's own pod in `folder`. Resolves with the path of their OCI layout. */
export const buildHydrophoneImages = (folder: string): Promise<string> =>
  buildImages(folder, layers, [
    { names: [suiteImage], layers: ['shell', 'suite'], config: { Entrypoint: ['kubeconformance'] } },
    { names: [busybox], layers: ['shell'], config: { Cmd: ['sh'] } },
  ]);

export interface HydrophoneRun {
  readonly kubeconfig: string;
  /** the output folder, for `hydrophone.log` and the suite's `e2e.log` and `junit_01.xml` */
  readonly folder: string;
  /** a pattern for the names of the tests to run; default: the conformance tests */
  readonly focus?: string | undefined;
  /** how many tests run in parallel; serial tests still run alone */
  readonly lanes?: number;
}

/** Resolves with Hydrophone's exit code when all tests have ended. */
export async function runHydrophone({ kubeconfig, folder, focus, lanes = 1 }: HydrophoneRun): Promise<number | null> {
  const select = focus === undefined ? ['--conformance'] : ['--focus', focus];
  const pathFlags = ['--kubeconfig', kubeconfig, '--output-dir', folder, '--conformance-image', suiteImage];
  const args = [...pathFlags, '--parallel', `${lanes}`, ...select];
  const log = openSync(join(folder, 'hydrophone.log'), 'w');
  const env = { ...process.env, HOME: folder };
  const child = spawn(findPeer('hydrophone') ?? 'hydrophone', args, { stdio: ['ignore', log, log], env });
  const [code] = (await once(child, 'close')) as [number | null];
  return code;
}

interface JunitCase {
  readonly name: string;
  readonly status: string;
  readonly time: string;
  readonly failure?: unknown;
}

/** Reads the JUnit report in a run's output folder, and returns the outcomes of the tests that ran. */
export function hydrophoneOutcomes(folder: string): TestOutcome[] {
  const parser = new XMLParser({
    ignoreAttributes: false,
    htmlEntities: true,
    attributeNamePrefix: '',
    isArray: (tag) => tag === 'testcase',
  });
  const report = parser.parse(readFileSync(join(folder, 'junit_01.xml'), 'utf8')) as {
    testsuites: { testsuite: { testcase: JunitCase[] } };
  };
  return report.testsuites.testsuite.testcase.flatMap(({ name, status, time, failure }): TestOutcome[] => {
    const test = name.replace(/^\[It\] /, '');
    // the suite's setup and teardown steps have no `[It]`, and count only if they fail
    if (status === 'skipped' || (test === name && status === 'passed')) return [];
    const seconds = Number(Number(time).toFixed(1));
    if (status === 'passed') return [{ name: test, outcome: 'passed', seconds }];
    return [{ name: test, outcome: 'failed', seconds, reason: JSON.stringify(failure ?? status).slice(0, 600) }];
  });
}
