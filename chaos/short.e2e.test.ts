/** A short run of `kuorum chaos` on real processes; long ones are run by hand (docs/guides/chaos.md). */
import { mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import type { Test } from 'tap';
import { kuorum } from '../testing/local-cluster.ts';
import type { RunResult } from './report/run-result.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow
const folder = mkdtempSync(join(tmpdir(), 'kuorum-chaos-test-'));
t.teardown(() => rmSync(folder, { recursive: true, force: true }));

/** Runs the short scenario in its own folders, and expects no violations. */
async function shortRun(t: Test, duration: string): Promise<RunResult> {
  const report = join(folder, `report-${duration}`);
  const dataDir = join(folder, `data-${duration}`);
  mkdirSync(dataDir);
  const args = [
    '--scenario',
    'short',
    '--duration',
    duration,
    '--seed',
    '1',
    // keep the load light, because it takes more CPU time than the faults do
    '--clients',
    '4',
    '--period',
    '60ms',
    '--report',
    report,
    '--data-dir',
    dataDir,
  ];
  const { code, stdout, stderr } = await kuorum(['chaos', ...args], 400_000);
  t.equal(code, 0, `${stdout}\n${stderr}`);
  t.match(stdout, /No violations\./);
  t.match(readFileSync(join(report, 'report.html'), 'utf8'), '<svg');
  t.strictSame(
    readdirSync(join(dataDir, 'run')).filter((name) => name.endsWith('.json')),
    [],
    'no process is left',
  );
  return JSON.parse(readFileSync(join(report, 'report.json'), 'utf8')) as RunResult;
}

void t.test('kuorum chaos: kills, pauses and partitions appear in the report, and violate no guarantee', async (t) => {
  // each kill waits until the previous victim has recovered, so on a busy machine a short run has few faults
  let result = await shortRun(t, '22s');
  if (result.faults.length < 3) result = await shortRun(t, '150s');
  t.ok(result.faults.length >= 3, `${result.faults.length} faults`);
  t.ok(result.faults.some(({ leaderHit }) => leaderHit));
  t.ok(result.leaderChanges >= 1);
  t.ok(result.etcd.writes > 30 && result.kubernetes.writes > 20, `${result.etcd.writes}, ${result.kubernetes.writes}`);
  t.ok(result.checked.watchEvents > 0 && result.checked.kubeEvents > 0);
  t.strictSame(result.violations, []);
});

void t.test('kuorum chaos exits with code 2 if its data folder is not empty', async (t) => {
  const dir = join(folder, 'used');
  mkdirSync(dir);
  writeFileSync(join(dir, 'letter.txt'), 'mine');
  const { code, stderr } = await kuorum(['chaos', '--data-dir', dir]);
  t.equal(code, 2);
  t.match(stderr, /used is not empty/);
  t.strictSame(readdirSync(dir), ['letter.txt']);
});
