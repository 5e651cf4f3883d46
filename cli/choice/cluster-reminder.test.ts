import { Command } from 'commander';
import t from 'tap';
import { clusterReminder } from './cluster-reminder.ts';
import { withCluster } from './data-dir.ts';

void t.test('advice that could harm another cluster gets the flag that chose this one', async (t) => {
  const reminder = (message: string, ...flags: string[]): string =>
    clusterReminder(message, withCluster(new Command()).parse(flags, { from: 'user' }));
  t.equal(reminder('Run `kuorum reset`', '--data-dir', 'a b'), "\nAdd --data-dir 'a b' to the kuorum commands above");
  t.match(reminder('Run `kuorum down`, or use --data-dir instead', '-f', 'ci.yaml'), 'Add --file ci.yaml ');
  t.equal(reminder('Run `kuorum reset`'), '');
  t.equal(reminder('Run `kuorum down --data-dir other`', '--data-dir', 'a'), '');
  t.equal(reminder('Run `kuorum image list`', '--data-dir', 'a'), '');
  const member = new Command().option('--data-dir <dir>').parse(['--data-dir', 'm1'], { from: 'user' });
  t.equal(clusterReminder('Run `kuorum recover`', member), '');
});
