import { join } from 'node:path';
import t from 'tap';
import { settingsOf, type ChaosFlags } from './chaos-options.ts';

const refused: readonly (readonly [flags: ChaosFlags, command: string[], told: RegExp])[] = [
  [{ scenario: 'flood' }, [], /unknown scenario "flood"\. Choose one of mixed, kill-leader/],
  [{ scenario: 'absent.yaml' }, [], /absent.yaml: no such file/],
  [{ replicas: '4' }, [], /--replicas must be 1, 3 or 5/],
  [{ scenario: 'partition', replicas: '1' }, [], /partition needs at least 3 replicas/],
  [{ scenario: 'replace', replicas: '1' }, [], /replace needs at least 3 replicas/],
  [{ duration: '30' }, [], /--duration must be a duration .*, not "30"/],
  [{ period: '1h' }, [], /--period must be a duration from 1ms to 1m,/],
  [{ seed: 'x' }, [], /--seed must be a whole number/],
  [{ runtime: 'oci' }, [], /--runtime has no effect in a run that has no command/],
  [{ scenario: 'disk' }, ['true'], /slow-disk needs a scenario file if you pass a command/],
  [{ scenario: 'clock' }, ['true'], /clock-jump needs a scenario file if you pass a command/],
  [{ dataDir: 'none/.kuorum' }, [], /has no cluster. Start one with `kuorum up`/],
  [{ clients: '2' }, ['true'], /--clients has no effect with a command/],
];

void t.test('settingsOf refuses flags that cannot work, with exit code 2', async (t) => {
  for (const [flags, command, message] of refused)
    t.throws(() => settingsOf(command, flags, () => {}), { message, exitCode: 2 }, String(message));
});

void t.test('settingsOf drops and reports the unsupported faults of a random scenario', async (t) => {
  const told: string[] = [];
  const { scenario } = settingsOf([], { scenario: 'partition' }, (text) => told.push(text));
  t.strictSame(told, ['left out: split, which needs at least 5 replicas']);
  t.equal(scenario.faults.length, 6);
});

void t.test('settingsOf reads the cluster settings from the scenario file, and flags override them', async (t) => {
  const file = 'replicas: 5\nfaults:\n- {fault: slow-disk, target: replica-5}\n- {fault: pod-cut, target: a=b}';
  const scenario = join(t.testdir({ 'my.yaml': file }), 'my.yaml');
  const settings = (flags: ChaosFlags) => settingsOf(['true'], { scenario, ...flags }, () => {});
  t.hasStrict(settings({}), { replicas: 5, newCluster: { nodes: 2, runtime: 'oci' }, durationMs: Infinity });
  t.throws(() => settings({ replicas: '3' }), { message: 'my.yaml:3: slow-disk needs replica-5' });
  t.throws(() => settings({ runtime: 'simulated' }), { message: 'my.yaml:4: pod-cut needs real containers' });
});
