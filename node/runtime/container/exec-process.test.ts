import t from 'tap';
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
