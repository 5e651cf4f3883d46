import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import type { Test } from 'tap';
import { systemClock } from '../../base/clock.ts';
import { silentLog } from '../../base/log.ts';
import { TestClock } from '../../base/testing/test-clock.ts';
import { eventually } from '../../testing/eventually.ts';
import { containerState, sandboxState } from '../cri/types.ts';
import { EmbeddedRuntime } from './embedded-runtime.ts';

void t.test('a container logs its last line, even if time passes between two clock reads at its exit', async (t) => {
  const folder = t.testdir();
  for (let sleepMs = 1; sleepMs <= 40; sleepMs++) {
    let timeMs = 1_000_000;
    let tickMs = 0;
    const timers = new Set<() => void>();
    // timers ignore their delay: the loop below fires them at once
    const after = (_: number, action: () => void) => {
      timers.add(action);
      return () => void timers.delete(action);
    };
    const clock = { ...systemClock, nowMs: () => (timeMs += tickMs), monotonicMs: () => timeMs, after };
    const statePath = join(folder, `${sleepMs}.json`);
    const runtime = await EmbeddedRuntime.open({ statePath, podCidr: '10.1.2.0/24', clock, log: silentLog });
    const metadata = { name: 'p', uid: 'p', namespace: 'default', attempt: 0 };
    const config = { metadata, hostname: 'p', logDirectory: folder, labels: {}, annotations: {} };
    const sandbox = runtime.runSandbox(config, '');
    runtime.pullImage('busybox', {});
    const id = runtime.createContainer(sandbox, {
      metadata,
      image: { image: 'busybox' },
      command: ['sh', '-c', `sleep ${sleepMs / 1000}; echo last`],
      labels: {},
      annotations: {},
      logPath: `${sleepMs}.log`,
    });
    runtime.startContainer(id);
    tickMs = 1;
    while (runtime.container(id).state === containerState.running) {
      const due = [...timers];
      timers.clear();
      for (const action of due) action();
    }
    await runtime.close();
    t.match(readFileSync(join(folder, `${sleepMs}.log`), 'utf8'), /last\n$/, `after ${sleepMs} ms`);
  }
});

void t.test('resuming a container does not duplicate log lines, even if its old log file still exists', async (t) => {
  const metadata = { name: 'p', uid: 'p', namespace: 'default', attempt: 0 };
  const common = { metadata, labels: {}, annotations: {} };
  const folder = t.testdir();
  for (const [name, end] of Object.entries({ running: undefined, exited: { atMs: 2000, exitCode: 0 } })) {
    const command = ['sh', '-c', 'echo hello; sleep 3600'];
    const config = { ...common, image: { image: 'busybox' }, command, logPath: `${name}.log` };
    for (const run of [1, 2]) {
      const statePath = join(folder, `${name}-${run}.json`);
      const runtime = await EmbeddedRuntime.open({ statePath, clock: systemClock, log: silentLog });
      runtime.resume({
        config: { ...common, hostname: 'p', logDirectory: folder },
        runtimeHandler: '',
        ips: [],
        containers: [{ id: name, config, startedAtMs: 1000, end }],
      });
      await runtime.close();
    }
    t.match(readFileSync(join(folder, config.logPath), 'utf8'), /^\S+ stdout F hello\n$/, name);
  }
});

async function runScript(t: Test, script: string) {
  const clock = new TestClock();
  const statePath = join(t.testdir(), 'state.json');
  const runtime = await EmbeddedRuntime.open({ statePath, podCidr: '10.1.2.0/24', clock, log: silentLog });
  t.teardown(() => runtime.close());
  const common = { metadata: { name: 'p', uid: 'p', namespace: 'default', attempt: 0 }, labels: {}, annotations: {} };
  const sandbox = runtime.runSandbox({ ...common, hostname: 'p', logDirectory: '' }, '');
  runtime.pullImage('busybox', {});
  const config = { ...common, image: { image: 'busybox' }, command: ['sh', '-c', script], logPath: '' };
  const id = runtime.createContainer(sandbox, config);
  runtime.startContainer(id);
  return { clock, statePath, runtime, sandbox, id };
}

void t.test('stops and removals accept the short ids that crictl shows', async (t) => {
  const { runtime, sandbox, id } = await runScript(t, 'sleep 3600');
  await runtime.stopContainer(id.slice(0, 13), 0);
  t.equal(runtime.container(id).state, containerState.exited);
  runtime.removeContainer(id.slice(0, 13));
  t.equal(runtime.containers.size, 0);
  runtime.stopSandbox(sandbox.slice(0, 13));
  t.equal(runtime.sandbox(sandbox).state, sandboxState.notReady);
  runtime.removeSandbox(sandbox.slice(0, 13));
  t.equal(runtime.sandboxes.size, 0);
});

void t.test('the state file counts later log lines, so that a killed node does not repeat them', async (t) => {
  const { clock, statePath } = await runScript(t, 'sleep 5; echo late; sleep 3600');
  clock.advance(1000);
  await eventually('the start is saved', () => existsSync(statePath));
  clock.advance(5000);
  await t.resolves(eventually('the line is saved', () => readFileSync(statePath, 'utf8').includes('"linesLogged":1')));
});
