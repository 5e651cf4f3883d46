import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { programText } from './real-nodes.ts';

void t.test('programText passes arguments and environment through a shell', (t) => {
  const dir = mkdtempSync(join(tmpdir(), 'kuorum-program-'));
  t.teardown(() => rmSync(dir, { recursive: true }));
  const logFile = join(dir, "it's.log");
  const value = `a 'b' "c" $d \`e\`\nf`;
  const script = 'console.log(JSON.stringify([process.argv[1], process.env.VALUE, process.env.TMPDIR]))';
  const words = [process.execPath, '-e', script, 'x y'];
  const environment = { VALUE: value, TMPDIR: dir, 'not-a-name': 'x', ABSENT: undefined };
  execFileSync('sh', ['-c', programText({ words, environment }, logFile)], { env: {} });
  t.strictSame(JSON.parse(readFileSync(logFile, 'utf8')), ['x y', value, null]);
  t.end();
});

void t.test("programText unsets an inherited variable if the program's value is undefined", async (t) => {
  const logFile = join(t.testdir(), 'log');
  const words = ['sh', '-c', 'echo "${NOTIFY_SOCKET-absent} $KEPT"'];
  const text = programText({ words, environment: { NOTIFY_SOCKET: undefined } }, logFile);
  execFileSync('sh', ['-c', text], { env: { PATH: process.env['PATH'], NOTIFY_SOCKET: '/run/notify', KEPT: 'kept' } });
  t.equal(readFileSync(logFile, 'utf8'), 'absent kept\n');
});
