import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync } from 'node:fs';
import t, { type Test } from 'tap';
import { parseClusterConfig } from '../state/config/cluster-config.ts';
import type { Layout } from '../state/layout/layout.ts';
import { saveState } from '../state/layout/state.ts';
import { noteEnd, noteStart, runningComponents } from './processes.ts';
import { startComponent } from './real-nodes.ts';
import { stopComponents } from './stop-components.ts';

/** As in a real component, the first SIGTERM begins a graceful stop, and a second one ends the process at once. */
const component = `
process.once('SIGTERM', () => setImmediate(() => console.log('stopping')));
process.stdin.on('end', () => process.exit(0)).resume();
console.log('ready');`;

/** Leaves replica-1 in the middle of its stop, as an interrupted `kuorum stop` does. It exits when its input ends. */
async function halfStopped(t: Test) {
  const layout: Layout = saveState({ ...parseClusterConfig('', 'c'), dataDir: t.testdir() });
  const child = spawn(process.execPath, ['-e', component]);
  t.teardown(() => child.kill('SIGKILL'));
  await once(child.stdout, 'data');
  mkdirSync(layout.runDir, { recursive: true });
  noteStart(layout, 'replica-1', child.pid, 0);
  noteEnd(layout, 'replica-1', { isStopping: true });
  child.kill('SIGTERM');
  await once(child.stdout, 'data');
  return { layout, child, exit: once(child, 'exit') };
}

void t.test('stopComponents lets a component finish the graceful stop that an earlier command began', async (t) => {
  const { layout, child, exit } = await halfStopped(t);
  const kill = process.kill.bind(process);
  t.capture(process, 'kill', (pid: number, signal?: string | number) => {
    if (signal === 'SIGCONT') child.stdin.end(); // the last signal of a graceful stop
    return kill(pid, signal);
  });
  await stopComponents(layout, ['replica-1'], 600_000);
  t.strictSame(await exit, [0, null]);
});

void t.test('stopComponents also stops a node whose start is still in progress', async (t) => {
  const dataDir = t.testdir({ 'node.cjs': 'setTimeout(() => {}, 60_000)' });
  const saved = saveState({ ...parseClusterConfig('nodes: {runtime: simulated}', 'c'), dataDir });
  const layout = { ...saved, programs: { 'node-1': `${dataDir}/node.cjs` } };
  await Promise.all([startComponent(layout, 'node-1'), stopComponents(layout, ['node-1'])]);
  t.strictSame(runningComponents(layout), []);
  await stopComponents(layout, ['node-1']);
});
