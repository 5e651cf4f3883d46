import { spawn } from 'node:child_process';
import { once } from 'node:events';
import t from 'tap';
import type { Test } from 'tap';
import { endSignals } from '../../base/system/end-signals.ts';
import { eventually } from '../../testing/eventually.ts';
import { kuorumProgram } from '../../testing/local-cluster.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow

/** Prints `ready`, and then the name of each signal that it gets. It exits at the end of its input. */
const reporter = `
  for (const name of ${JSON.stringify(endSignals)}) process.on(name, () => console.log(name));
  process.stdin.resume();
  console.log('ready');`;

/** Starts `kuorum run` as the leader of a new process group. `lines` waits for that many reported signals. */
async function startRun(t: Test, wrapper: readonly string[] = []) {
  const { command, args, env } = kuorumProgram(['run', '--', ...wrapper, process.execPath, '-e', reporter]);
  const run = spawn(command, args, {
    detached: true,
    env: { ...process.env, ...env },
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  const exited = once(run, 'exit');
  t.teardown(async () => {
    run.kill('SIGCONT');
    run.stdin.end();
    await exited;
  });
  let output = '';
  run.stdout.on('data', (chunk: Buffer) => (output += chunk.toString()));
  const lines = async (count: number): Promise<string[]> => {
    await eventually(`${count} signals are reported`, () => Promise.resolve(output.split('\n').length > count + 1));
    return output.trim().split('\n').slice(1);
  };
  await lines(0);
  return { pid: run.pid!, lines };
}

void t.test('a signal to the process group of kuorum run reaches the command once', async (t) => {
  const { pid, lines } = await startRun(t);
  // pause Kuorum until the command has the signal, because the kernel merges two pending signals into one
  process.kill(pid, 'SIGSTOP');
  process.kill(-pid, 'SIGINT');
  await lines(1);
  process.kill(pid, 'SIGCONT');
  // Kuorum handles signals in order, so a second SIGINT would arrive before this one
  process.kill(pid, 'SIGTERM');
  t.strictSame(await lines(2), ['SIGINT', 'SIGTERM']);
});

void t.test('each signal to kuorum run alone reaches the command once', async (t) => {
  const { pid, lines } = await startRun(t);
  const sent = [...endSignals, ...endSignals];
  for (const [index, signal] of sent.entries()) {
    process.kill(pid, signal);
    t.strictSame(await lines(index + 1), sent.slice(0, index + 1));
  }
});

void t.test('a signal to the process group reaches a command that has left the group', async (t) => {
  const { pid, lines } = await startRun(t, ['perl', '-e', 'setpgrp; exec @ARGV']);
  process.kill(-pid, 'SIGINT');
  t.strictSame(await lines(1), ['SIGINT']);
});
