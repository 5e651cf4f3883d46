import t from 'tap';
import { numbersIn } from './process-ids.ts';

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
