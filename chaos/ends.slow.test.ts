import { existsSync, mkdtempSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { processStateOf } from '../base/system/process-table.ts';
import { eventually } from '../testing/eventually.ts';
import { Cluster, runningComponents } from '../cluster/cluster.ts';
import { kuorum, startKuorum } from '../testing/local-cluster.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow

/** A light load: clients wait 60 s (--period) between calls. That wait must not delay the end of the run. */
const light = ['--replicas', '1', '--period', '60s'];

void t.test('kuorum chaos exits with 2 if a run is too short for a fault', async (t) => {
  // with this seed, the first fault needs 5.6 s, which is longer than the run
  const { code, stderr, stdout } = await kuorum(['chaos', '--duration', '5s', '--seed', '4', ...light], 400_000);
  t.equal(code, 2, stdout);
  t.match(stderr, /no fault could be carried out in 5 s, so nothing was tested: give it more time/);
  t.notMatch(stdout, /No violations/);
});

void t.test('kuorum chaos leaves no process behind when its terminal is gone', async (t) => {
  const dataDir = mkdtempSync(join(tmpdir(), 'kuorum-chaos-hung-up-'));
  t.teardown(() => rmSync(dataDir, { recursive: true, force: true }));
  const chaos = startKuorum(['chaos', '--scenario', 'short', '--duration', '10m', '--data-dir', dataDir, ...light]);
  t.teardown(() => chaos.kill('SIGKILL'));
  const ended = new Promise((resolve) => chaos.once('exit', (code, signal) => resolve(signal ?? code)));
  await eventually('the cluster runs', () => existsSync(join(dataDir, 'run', 'replica-1.json')), 120_000);
  chaos.stdout?.destroy();
  chaos.stderr?.destroy();
  chaos.kill('SIGHUP');
  chaos.kill('SIGHUP');
  t.equal(await ended, 2);
  t.strictSame(
    readdirSync(join(dataDir, 'run')).filter((name) => name.endsWith('.json')),
    [],
  );
});

void t.test('SIGKILL of kuorum chaos also ends its cluster and the command after --', async (t) => {
  const dataDir = mkdtempSync(join(tmpdir(), 'kuorum-chaos-killed-'));
  t.teardown(() => rmSync(dataDir, { recursive: true, force: true }));
  const flags = ['--scenario', 'pause', '--replicas', '1', '--data-dir', dataDir];
  const { stdout } = await kuorum([
    'chaos',
    ...flags,
    '--',
    'sh',
    '-c',
    `echo $$ >${dataDir}/pid; kill -9 $PPID; exec sleep 600`,
  ]);
  t.match(stdout, 'balancer ready');
  const command = Number(readFileSync(join(dataDir, 'pid'), 'utf8'));
  const { layout } = Cluster.open(dataDir);
  await eventually(
    'all have ended',
    () => runningComponents(layout).length === 0 && processStateOf(command) === 'gone',
    120_000,
  );
});
