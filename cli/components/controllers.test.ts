import { Command } from 'commander';
import t from 'tap';
import { addFlags, FlagValues } from '../flags/flags.ts';
import { controllerManagerFlags } from './component-flags.ts';
import { terminatedPodsMaxFrom } from './controllers.ts';

void t.test('a negative --terminated-pod-gc-threshold means no limit, like 0', (t) => {
  const read = (threshold: number): number =>
    terminatedPodsMaxFrom(
      new FlagValues(controllerManagerFlags, new Map([['terminated-pod-gc-threshold', threshold]])),
    );
  t.strictSame([-1, 0, 5].map(read), [0, 0, 5]);
  t.end();
});

void t.test('a repeated --controllers extends the list', (t) => {
  const command = new Command();
  const read = addFlags(command, controllerManagerFlags);
  command.parse(['--kubeconfig=k', '--controllers=job', '--controllers=ttl'], { from: 'user' });
  t.strictSame(read().list('controllers'), ['job', 'ttl']);
  t.end();
});
