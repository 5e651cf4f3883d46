/** Injects node and pod faults while real containers serve requests. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import type { Test } from 'tap';
import { kuorum } from '../testing/local-cluster.ts';
import { hasOwnNetwork, inOwnNetwork } from '../node/kubelet/testing/own-network.ts';
import { ociMissing } from '../node/runtime/testing/busybox.ts';
import type { RunResult } from './report/run-result.ts';
import { guideFiles } from './testing/guide-files.ts';

t.setTimeout(900_000); // only catches a hang; busy machines are slow
const options = { skip: ociMissing() ?? false };

const nodeFaults = ['node-power-cut', 'node-cut', 'kubelet-kill', 'node-pause'];
const files = { ...guideFiles, 'nodes.yaml': `gap: 0s\nfaults: [${nodeFaults.join(', ')}]` };

async function passedRun(t: Test, name: string): Promise<RunResult> {
  const folder = mkdtempSync(join(tmpdir(), 'kuorum-chaos-nodes-'));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  for (const [file, text] of Object.entries(files)) writeFileSync(join(folder, file), text);
  // send few requests, because they account for most of this test's CPU time
  const light = ['--replicas', '1', '--clients', '1', '--period', '250ms'];
  const args = ['--scenario', join(folder, name), '--seed', '2', ...light, '--report', folder];
  const { code, stdout, stderr } = await kuorum(['chaos', ...args], 700_000);
  t.equal(code, 0, `${stdout}\n${stderr}`);
  return JSON.parse(readFileSync(join(folder, 'report.json'), 'utf8')) as RunResult;
}

if (!hasOwnNetwork) void t.test('chaos of nodes and pods', options, (t) => inOwnNetwork(t, 800_000));
else {
  t.jobs = 2; // run both tests at once, since they mostly wait
  void t.test('containers outlive their kubelet, and pods of a dead node move to other nodes', options, async (t) => {
    const { faults } = await passedRun(t, 'nodes.yaml');
    t.strictSame(
      faults.map(({ fault }) => fault),
      nodeFaults,
    );
    for (const { fault, note } of faults)
      t.match(note, fault === 'kubelet-kill' ? /could not move/ : /^\d pods? moved from node-\d$/, fault);
  });

  void t.test('a pod that is paused or cut off fails its probes, and is ready again afterwards', options, async (t) => {
    const { faults, timeline } = await passedRun(t, 'random.yaml');
    const dips = timeline.filter(({ text }) => text === 'deployment/web: 1 of 2 ready');
    const felt = faults.filter(({ fromMs, toMs }) => dips.some(({ atMs }) => atMs > fromMs && atMs < toMs + 1000));
    t.strictSame([...new Set(felt.map(({ fault }) => fault))].sort(), ['pod-cut', 'pod-pause']);
  });
}
