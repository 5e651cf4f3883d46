import { Command } from 'commander';
import t from 'tap';
import { addFlags } from '../flags/flags.ts';
import { controllerManagerFlags } from './component-flags.ts';

void t.test('a repeated --controllers extends the list', (t) => {
  const command = new Command();
  const read = addFlags(command, controllerManagerFlags);
  command.parse(['--kubeconfig=k', '--controllers=job', '--controllers=ttl'], { from: 'user' });
  t.strictSame(read().list('controllers'), ['job', 'ttl']);
  t.end();
});
