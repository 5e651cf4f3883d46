import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import t from 'tap';
import { within } from '../../testing/within.ts';
import { ProgramStarter, runProgram } from './run-program.ts';

void t.test('programs run at the same time, each with its own output', async (t) => {
  const args = ["it's", 'a "b"\nc', '$HOME', 'ü'];
  const all = await Promise.all([
    runProgram(['printf', '%s|', ...args]),
    runProgram(['cat'], { input: "x 'y'\n$z" }),
    runProgram(['pwd'], { cwd: '/tmp' }),
    runProgram(['sh', '-c', 'sleep 0.2; head -c 10000 /dev/zero | tr "\\0" x']),
    runProgram(['cat']),
  ]);
  t.strictSame(all.slice(0, 3), [`${args.join('|')}|`, "x 'y'\n$z", '/tmp']);
  t.equal(all[3]?.length, 3500);
  t.equal(all[4], '');
});

for (const shell of ['/bin/sh', 'bash']) {
  void t.test(`with ${shell}, outputs of many lines do not interleave`, async (t) => {
    const starter = new ProgramStarter(shell);
    const lengths = Array.from({ length: 60 }, (_, i) => 800 + i);
    const runs = lengths.map((length) => starter.run(['sh', '-c', `sleep 0.3; seq ${length}`], {}));
    t.strictSame(
      await within(Promise.all(runs), 'all programs answer', 30_000),
      lengths.map((length) => ({ code: 0, output: Array.from({ length }, (_, i) => i + 1).join('\n') })),
    );
  });
}

void t.test('a failed program causes an error with its output', async (t) => {
  await t.rejects(runProgram(['sh', '-c', 'echo oops >&2; exit 3']), { message: 'sh: oops' });
  await t.rejects(runProgram(['false']), { message: 'false: exit code 1' });
  await t.rejects(runProgram(['no-such-program']), { message: /not found/ });
  await t.rejects(runProgram(['true'], { cwd: '/no-such-folder' }), { message: /no-such-folder/ });
});

void t.test('programs that have ended do not pile up as zombies', async (t) => {
  for (let i = 0; i < 50; i++) await runProgram(['true']);
  const { stdout } = await promisify(execFile)('ps', ['-eo', 'pid,ppid,stat,args']);
  const processes = stdout.split('\n').map((line) => line.trim().split(/\s+/));
  const shell = processes.find(([, parent, , program]) => parent === String(process.pid) && program === '/bin/sh');
  t.ok(shell, 'the shell that starts the programs is running');
  const ended = processes.filter(([, parent, state]) => parent === shell?.[0] && state?.startsWith('Z'));
  t.ok(ended.length <= 2, `${ended.length} zombie processes`);
});
