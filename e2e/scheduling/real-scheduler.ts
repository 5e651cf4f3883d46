import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Test } from 'tap';
import type { Pod } from '../../api/types/core-v1.ts';
import { eventually } from '../../testing/eventually.ts';
import { readSchedulerConfiguration } from '../../controllers/scheduler/configuration/scheduler-configuration.ts';
import type { Profile } from '../../controllers/scheduler/profile.ts';
import { findPeer, skipUnlessInstalled } from '../../testing/peers.ts';
import { startRealComponent } from '../testing/upstream/real-component.ts';
import { configurationWith } from './configuration.ts';
import { startRecordingExtender } from './extender.ts';
import type { ScratchApi } from './scratch-api.ts';

/** The oldest kube-scheduler (1.x) to compare with. Our scheduler makes the same decisions as that version. */
const minorMin = 37;

/** Returns a reason to skip a test if kube-scheduler is missing or older than `minorMin`; otherwise false. */
export function schedulerMissing(): false | string {
  const program = findPeer('kube-scheduler');
  if (program === undefined) return skipUnlessInstalled('kube-scheduler');
  const version = execFileSync(program, ['--version'], { encoding: 'utf8' });
  return Number(/1\.(\d+)/.exec(version)?.[1]) < minorMin && `kube-scheduler 1.${minorMin} not installed`;
}

/** A scheduler's decision about a pod. */
export interface Verdict {
  /** the nodes that pass all filters, sorted */
  readonly passed: readonly string[];
  /** the pod's status message if no node passes */
  readonly message: string;
}

export interface RealScheduler {
  /** the profiles of its configuration */
  readonly profiles: readonly Profile[];
  verdictOn(pod: Pod): Promise<Verdict>;
  /**
   * Returns the node that kube-scheduler chooses for the pod; undefined if the pod fits nowhere. The pod must have the
   * annotation `failBindingAnnotation`, and no other pod may be pending.
   */
  choiceFor(pod: Pod): Promise<string | undefined>;
}

/** Starts the real kube-scheduler. A test extender records its decisions and keeps it from binding pods. */
export async function startRealScheduler(test: Test, api: ScratchApi): Promise<RealScheduler> {
  const extender = await startRecordingExtender();
  test.teardown(() => extender.stop());
  const file = join(api.folder, 'scheduler.json');
  const configuration = JSON.stringify(configurationWith(extender, api.kubeconfig));
  writeFileSync(file, configuration);
  const scheduler = startRealComponent('kube-scheduler', [`--config=${file}`, '--secure-port=0'], api.folder);
  test.teardown(() => scheduler.stop());
  return {
    profiles: readSchedulerConfiguration(configuration).scheduling.profiles,
    async verdictOn({ metadata: { name, uid = '' } = {} }) {
      await eventually(`kube-scheduler has tried ${name}`, () => api.refusalOf(uid) !== undefined);
      const passed = extender.passed.get(uid) ?? [];
      return { passed, message: passed.length === 0 ? (api.refusalOf(uid) ?? '') : '' };
    },
    async choiceFor({ metadata: { name, uid = '' } = {} }) {
      await eventually(`kube-scheduler has tried ${name}`, () => api.refusalOf(uid) !== undefined);
      return extender.chosen.get(uid);
    },
  };
}
