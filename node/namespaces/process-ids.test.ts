import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import t from 'tap';
import { hasProc, procStat } from '../../base/system/process-table.ts';
import { eventually } from '../../testing/eventually.ts';
import { childOf, numbersIn } from './process-ids.ts';

void t.test('numbersIn reads the PID of a process both in our PID namespace and in its own', (t) => {
  t.strictSame(numbersIn('Name:\tsh\nPid:\t812\nPPid:\t17\nNSpid:\t812\t30\t1\n'), { pid: 812, parent: 17, own: 1 });
  t.strictSame(numbersIn('Pid:\t812\nPPid:\t17\nNSpid:\t812\n'), { pid: 812, parent: 17, own: 812 });
  t.strictSame(
    numbersIn('Pid:\t812\nPPid:\t17\n'),
    { pid: 812, parent: 17, own: 812 },
    'on a kernel without namespaces',
  );
  t.end();
});

void t.test(
  'childOf does not find a child that has exited unreaped',
  { skip: !hasProc && 'needs /proc' },
  async (t) => {
    const parent = spawn('sh', ['-c', 'sleep 600 & echo $!; exec sleep 600']);
    t.teardown(() => void parent.kill());
    const child = Number(await once(parent.stdout, 'data'));
    await eventually('the parent is no shell', () => readFileSync(`/proc/${parent.pid}/comm`, 'utf8') === 'sleep\n');
    t.equal(childOf(parent.pid!, child), child);
    process.kill(child);
    await eventually('the child is a zombie', () => procStat(child)?.state === 'Z');
    t.equal(childOf(parent.pid!, child), undefined);
  },
);
