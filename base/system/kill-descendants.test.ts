import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import t from 'tap';
import { sleep } from '../clock.ts';
import { processStateOf } from './process-table.ts';

/** Returns a script that starts a paused, detached child and an orphan, prints their pids, and runs the code `end`. */
const programOf = (end: string): string => `
const { execSync, spawn } = require('node:child_process');
const guard = require(${JSON.stringify(new URL('kill-descendants.ts', import.meta.url).pathname)}).killDescendantsOnExit(2);
const paused = spawn('sleep', ['600'], { detached: true, stdio: 'ignore' });
paused.unref();
paused.kill('SIGSTOP');
console.log(paused.pid, String(execSync('sleep 600 >/dev/null 2>&1 & echo $!')).trim());
${end}`;

async function childrenAfter(end: string): Promise<number[]> {
  const parent = spawn(process.execPath, ['-e', programOf(end)], { stdio: 'pipe' });
  const [[printed]] = await Promise.all([once(parent.stdout, 'data'), once(parent, 'exit')]);
  return String(printed).split(' ').map(Number);
}

void t.test(
  'killDescendantsOnExit() kills the descendants of a process that got SIGKILL, but none after release()',
  async (t) => {
    const released = await childrenAfter('guard.release()');
    t.teardown(() => released.forEach((pid) => process.kill(pid, 'SIGKILL')));
    const pids = await childrenAfter('process.kill(process.pid, "SIGKILL")');
    t.equal(pids.length, 2);
    while (pids.some((pid) => processStateOf(pid) !== 'gone')) await sleep(20);
    t.strictSame(released.map(processStateOf), ['paused', 'running']);
  },
);

void t.test('killDescendantsOnExit() warns and continues if its guard cannot start', (t) => {
  const program = `
const { killDescendantsOnExit } = require(${JSON.stringify(new URL('kill-descendants.ts', import.meta.url).pathname)});
try { for (;;) require('node:fs').openSync('/dev/null'); } catch {}
killDescendantsOnExit(2).release();`;
  const limited = ['-c', 'ulimit -n 256; exec "$@"', 'sh', process.execPath, '-e', program];
  const { status, stderr } = spawnSync('sh', limited, { encoding: 'utf8' });
  t.match(stderr, /its processes will keep running: spawn \/bin\/sh EMFILE/);
  t.equal(status, 0);
  t.end();
});
