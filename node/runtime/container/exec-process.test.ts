import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import t from 'tap';
import { processStateOf } from '../../../base/system/process-table.ts';
import { eventually } from '../../../testing/eventually.ts';
import { ociMissing } from '../testing/busybox.ts';
import { containerOf, podNamed, startContainer, testRuntime } from '../testing/runtime.ts';
import { ExecProcess } from './exec-process.ts';

/** Like `runc exec`, it starts slowly, reaps the process, and then waits for others to close the output. */
const runtime = 'sleep 0.1; sleep 60 & echo $! >"$1"; wait $!; exec sleep 60';

void t.test('kill ends a process that is still starting, and then the runtime’s command', async (t) => {
  const line = (_log: string[], ...args: string[]): string[] => {
    const pidFile = args[args.indexOf('--pid-file') + 1] ?? '';
    return ['sh', '-c', runtime, 'sh', pidFile];
  };
  const kills = t.capture(process, 'kill', process.kill.bind(process));
  const request = {
    commands: { line, runtime: { name: 'runc' } },
    folder: t.testdir(),
    process: { env: [] },
    args: [],
  };
  const started = await ExecProcess.start(request as never);
  await started.kill();
  t.hasStrict(kills().at(-2), { threw: true }, 'the process is gone');
  t.equal(await started.exitCode, 137);
});

/** Runs a script like crun does, which passes its own stdio on. */
const likeCrun = (folder: string, script: string, more = {}): Promise<ExecProcess> => {
  const commands = { line: () => ['sh', '-c', script], runtime: { name: 'crun' } };
  return ExecProcess.start({ commands, folder, process: { env: [] }, args: [], ...more } as never);
};
const outcomeOf = ({ stdout, stderr, exitCode }: ExecProcess) => Promise.all([text(stdout), text(stderr), exitCode]);

void t.test('with crun, a program can open its stdio by name', async (t) => {
  const folder = t.testdir();
  const script = 'sleep 0.1; cat /dev/stdin >/dev/stdout; echo e >/dev/stderr; exit 3';
  t.strictSame(await outcomeOf(await likeCrun(folder, script)), ['', 'e\n', 3], 'without input');
  for (const input of ['a', 'a\0\n'.repeat(500_000)]) {
    const started = await likeCrun(folder, script, { hasInput: true });
    started.stdin!.end(input);
    const [stdout, ...rest] = await outcomeOf(started);
    t.strictSame([stdout === input, ...rest], [true, 'e\n', 3], `with ${input.length} bytes of input`);
  }
  const reader = await likeCrun(folder, 'echo o', { hasInput: true });
  t.strictSame(await outcomeOf(reader), ['o\n', '', 0], 'it ends while its input is open');
});

void t.test('with crun, kill also ends a runtime that hangs', async (t) => {
  const folder = t.testdir();
  // the PID file names a process that has ended
  const script = 'true & wait; json=$(ls *.json); echo $! >${json%json}pid; echo $$; exec sleep 600';
  const started = await likeCrun(folder, script);
  const pid = Number(await once(started.stdout, 'data'));
  await started.kill();
  await eventually('the runtime has ended', () => processStateOf(pid) === 'gone');
});

void t.test('with crun, kill ends the relays of an output that a child keeps open', async (t) => {
  const started = await likeCrun(t.testdir(), 'sleep 600 & echo $!');
  const pid = Number(await once(started.stdout, 'data'));
  await started.exitCode;
  await started.kill();
  // unlike a container's process, this one is in the group of the relays
  await eventually('the group has ended', () => processStateOf(pid) === 'gone');
});

void t.test('a terminal sets TERM, whatever the container has', async (t) => {
  const more = { hasTerminal: true, process: { env: ['TERM=dumb'] } };
  t.match(await outcomeOf(await likeCrun(t.testdir(), 'cat *.json', more)), [/"env":\["TERM=xterm"\]/]);
});

void t.test('a restarted runtime ends only the execs with a terminal', { skip: ociMissing() ?? false }, async (t) => {
  const node = await testRuntime(t);
  const { containerId } = await startContainer(node.client, podNamed('p', node.logs), containerOf('sleep 600'));
  const { containers } = node.runtime;
  const request = await containers.execRequest(containers.get(containerId), ['sh', '-c', 'echo up; read -r; exit 3']);
  const start = async (hasTerminal: boolean): Promise<ExecProcess> => {
    const started = await ExecProcess.start({ ...request, hasTerminal, hasInput: true });
    await once(started.stdout, 'data');
    return started;
  };
  const [shell, plain] = await Promise.all([start(true), start(false)]);
  await node.restart();
  t.equal(await shell.exitCode, 137);
  plain.stdin!.end('\n');
  t.equal(await plain.exitCode, 3);
});
