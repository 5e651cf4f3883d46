import { once } from 'node:events';
import t from 'tap';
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
  const request = { commands: { line }, folder: t.testdir(), process: { env: [] }, args: [] };
  const started = await ExecProcess.start(request as never);
  await started.kill();
  t.hasStrict(kills().at(-1), { threw: true }, 'the process is gone');
  t.equal(await started.exitCode, 137);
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
