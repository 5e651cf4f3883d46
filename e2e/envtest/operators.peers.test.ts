/** Runs public operators' unmodified envtest suites on Kuorum and on kube-apiserver: `npm run peers -- operators`. */
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import t from 'tap';
import type { Test } from 'tap';
import { execute, kuorum } from '../../testing/local-cluster.ts';
import { findPeer, skipUnlessInstalled } from '../../testing/peers.ts';

t.setTimeout(3_600_000);

/** the folder of each suite's Go package */
const suites = {
  flux: '.',
  'cloudnative-pg': 'internal/cmd/plugin',
  'cluster-api': 'core/reconcilers/machineset',
  'external-secrets': 'pkg/controllers/externalsecret',
};
/** This test of Flux races with its client's rate limiter, and often fails on both servers. */
const unsteady = 'TestWaitForSet_JobWithTTL';
const realPrograms = ['kube-apiserver', 'etcd-3.7', 'kubectl'];

function realAssets(t: Test): string {
  const folder = mkdtempSync(join(tmpdir(), 'kuorum-assets-'));
  t.teardown(() => rmSync(folder, { recursive: true }));
  symlinkSync(findPeer('etcd-3.7')!, join(folder, 'etcd'));
  symlinkSync(findPeer('kubectl')!, join(folder, 'kubectl'));
  // without --advertise-address, kube-apiserver needs a default route. Nothing connects to this dummy address
  const script = `#!/bin/sh\nexec '${findPeer('kube-apiserver')}' --advertise-address=192.0.2.1 "$@"\n`;
  writeFileSync(join(folder, 'kube-apiserver'), script, { mode: 0o755 });
  return folder;
}

async function runSuite(name: keyof typeof suites, assets: string) {
  const program = findPeer(`${name}.test`)!;
  const cwd = join(dirname(program), '..', `${name}-tests`, suites[name]);
  const env = { KUBEBUILDER_ASSETS: assets, KUBEBUILDER_CONTROLPLANE_START_TIMEOUT: '5m', GINKGO_NO_COLOR: 'true' };
  const { code, stdout, stderr } = await execute(program, ['-test.v', `-test.skip=${unsteady}`], {
    cwd,
    env,
    timeoutMs: 900_000,
  });
  // Go counts a whole Ginkgo suite as one test, so prefer the number of passed specs that Ginkgo prints
  const passed = Number(/(\d+) Passed/.exec(stdout)?.[1] ?? stdout.match(/^--- PASS/gm)?.length ?? 0);
  const failed: string[] = stdout.match(/(?<=^--- FAIL: )\S+|(?<=^ {2}\[FAIL\] ).*/gm) ?? [];
  return { passed, failed, hasEnded: code === 0 || code === 1, output: `${stdout}\n${stderr}` };
}

for (const name of Object.keys(suites) as (keyof typeof suites)[]) {
  const skip = skipUnlessInstalled(`${name}.test`, ...realPrograms);
  void t.test(`the tests of ${name} that pass on kube-apiserver pass on Kuorum`, { skip }, async (t) => {
    const real = await runSuite(name, realAssets(t));
    const ours = await runSuite(name, (await kuorum(['envtest'])).stdout.trim());
    t.comment(`measured: ${name}: ${ours.passed} pass on Kuorum, and ${real.passed} on kube-apiserver`);
    t.ok(
      [real, ours].every(({ hasEnded, passed }) => hasEnded && passed > 0),
      'both runs reach their end',
    );
    const onlyOurs = ours.failed.filter((test) => !real.failed.includes(test));
    if (!t.strictSame(onlyOurs, [])) t.comment(ours.output.slice(-20_000));
  });
}
