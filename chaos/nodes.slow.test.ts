/** `kuorum chaos --scenario nodes`: what happens to nodes while their containers serve. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { kuorum } from '../e2e/testing/local-cluster.ts';
import { hasOwnNetwork, inOwnNetwork } from '../node/kubelet/testing/own-network.ts';
import { ociMissing } from '../node/runtime/testing/busybox.ts';
import type { RunResult } from './report/run-result.ts';

t.setTimeout(900_000); // for a file that hangs; busy machines are slow
const options = { skip: ociMissing() ?? false };

if (!hasOwnNetwork) void t.test('chaos of nodes', options, (t) => inOwnNetwork(t, 800_000));
else {
  void t.test('containers outlive their kubelet, and pods of a dead node serve elsewhere', options, async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'kuorum-chaos-nodes-'));
    t.teardown(() => rmSync(folder, { recursive: true, force: true }));
    const report = join(folder, 'report');
    const args = ['--scenario', 'nodes', '--duration', '150s', '--seed', '2', '--report', report];
    const { code, stdout, stderr } = await kuorum(['chaos', ...args], 700_000);
    t.equal(code, 0, `${stdout}\n${stderr}`);
    const { faults } = JSON.parse(readFileSync(join(report, 'report.json'), 'utf8')) as RunResult;
    for (const kind of ['node-power-cut', 'node-cut', 'node-pause', 'kubelet-kill'] as const) {
      t.ok(
        faults.some(({ fault }) => fault === kind),
        kind,
      );
    }
  });
}
