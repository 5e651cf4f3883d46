import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync } from 'node:fs';
import t from 'tap';
import { hasProc, processStateOf } from './process-table.ts';

void t.test(
  'a killed process is gone only when all its threads are',
  { skip: !hasProc && 'needs /proc' },
  async (t) => {
    for (let i = 0; i < 10; i++) {
      const child = spawn(process.execPath, ['-e', 'console.log(); setInterval(() => {}, 1000)']);
      await once(child.stdout, 'data');
      child.kill('SIGKILL');
      while (processStateOf(child.pid!) !== 'gone'); // blocks, so that the child is not reaped
      t.strictSame(readdirSync(`/proc/${child.pid}/task`), [String(child.pid)]);
    }
  },
);
