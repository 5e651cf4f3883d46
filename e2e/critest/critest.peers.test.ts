import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import t from 'tap';
import { hasOwnNetwork, inOwnNetwork } from '../../node/kubelet/testing/own-network.ts';
import { ociMissing } from '../../node/runtime/testing/busybox.ts';
import { findPeer, skipUnlessInstalled } from '../../testing/peers.ts';
import { serveRuntime } from './served-runtime.ts';

const run = promisify(execFile);
const timeout = 1_800_000;
const skip = ociMissing() ?? skipUnlessInstalled('crictl', 'critest', 'effective-uid');

/** These critest cases cannot pass here, because the test images are built locally. */
const expectedFailures = [
  // this test pulls by the digest of the upstream image, but our local build has a different digest
  'public image with digest should be pulled and removed [Conformance]',
  // the shell of Debian's busybox runs its built-in `ls` instead of the masked executable
  'runtime should support MaskedPaths',
];

interface Spec {
  readonly LeafNodeText: string;
  readonly LeafNodeType: string;
  readonly State: 'passed' | 'skipped' | 'failed' | 'panicked' | 'timedout';
  readonly Failure?: { readonly Message: string };
}

if (!hasOwnNetwork) void t.test('cri-tools with kuorum cri', { skip, timeout }, (t) => inOwnNetwork(t, timeout));
else {
  void t.test('crictl runs a pod and shows its state and output', { timeout }, async (t) => {
    const endpoint = await serveRuntime(t);
    const folder = t.testdir({
      'pod.json': JSON.stringify({
        metadata: { name: 'web', namespace: 'default', uid: 'u', attempt: 1 },
        log_directory: join(t.testdirName, 'logs'),
        linux: {},
      }),
      'container.json': JSON.stringify({
        metadata: { name: 'shell' },
        image: { image: 'busybox:1.29-2' },
        command: ['sh', '-c', 'echo hello; exec sleep 1000'],
        log_path: 'shell.log',
        linux: {},
      }),
    });
    const crictl = async (...args: string[]): Promise<string> => {
      const options = ['--runtime-endpoint', endpoint, '--image-endpoint', endpoint, '--timeout', '60s'];
      return (await run(findPeer('crictl') ?? '', [...options, ...args])).stdout.trim();
    };
    const image = 'registry.k8s.io/e2e-test-images/busybox:1.29-2';
    t.match(await crictl('pull', image), /^Image is up to date for sha256:[0-9a-f]{64}$/);
    const id = (await crictl('images', '--quiet', image)).trim();
    await run('sed', ['-i', `s/busybox:1.29-2/${id}/`, join(folder, 'container.json')]);
    const pod = await crictl('runp', join(folder, 'pod.json'));
    const container = await crictl('create', pod, join(folder, 'container.json'), join(folder, 'pod.json'));
    await crictl('start', container);
    t.match(await crictl('ps'), /Running +shell/);
    t.equal(await crictl('exec', container, 'sh', '-c', 'echo $((6 * 7))'), '42');
    t.equal(await crictl('logs', container), 'hello');
    t.match(await crictl('stats', container), /shell/);
    t.match(await crictl('statsp', pod), /web/);
    t.hasStrict(JSON.parse(await crictl('inspect', container)), { status: { state: 'CONTAINER_RUNNING' } });
    await crictl('rmp', '--force', pod);
    t.equal(await crictl('pods', '--quiet'), '');
  });

  void t.test('critest passes', { timeout }, async (t) => {
    const endpoint = await serveRuntime(t);
    const report = join(t.testdir(), 'report.json');
    const where = ['-runtime-endpoint', endpoint, '-image-endpoint', endpoint];
    const ginkgo = ['--ginkgo.skip=benchmark', `--ginkgo.json-report=${report}`, '--ginkgo.timeout=25m'];
    await run(findPeer('critest') ?? '', [...where, ...ginkgo], { maxBuffer: 2 ** 28 }).catch(() => {}); // failures are read from the report
    const [suite] = JSON.parse(await readFile(report, 'utf8')) as [{ SpecReports: Spec[] }];
    const specs = suite.SpecReports.filter(({ LeafNodeType }) => LeafNodeType === 'It');
    const inState = (...states: Spec['State'][]): Spec[] => specs.filter(({ State }) => states.includes(State));
    const failed = inState('failed', 'panicked', 'timedout');
    for (const { LeafNodeText, Failure } of failed) t.comment(`${LeafNodeText}: ${Failure?.Message}`);
    t.strictSame(failed.map(({ LeafNodeText }) => LeafNodeText).sort(), expectedFailures);
    const passed = inState('passed').length;
    t.comment(`measured: critest: ${passed} passed, ${failed.length} failed, ${inState('skipped').length} skipped`);
    t.ok(passed >= 100);
  });
}
