import { Command } from 'commander';
import t from 'tap';
import { clusterReminder } from './cluster-reminder.ts';
import { dataDirText, withCluster } from './data-dir.ts';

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

void t.test('verify and recover, which take the folder in other forms, also get the flag', async (t) => {
  const verify = () => new Command().argument('[dir]', `a member, or ${dataDirText}`).option('--data-dir <dir>');
  const recover = () => new Command().option('--data-dir <dirs...>', `${dataDirText}, or members`);
  const reminder = (command: Command, ...flags: string[]): string =>
    clusterReminder('Run `kuorum down`', command.parse(flags, { from: 'user' }));
  t.match(reminder(verify(), 'a'), 'Add --data-dir a ');
  t.match(reminder(verify(), '--data-dir', 'a'), 'Add --data-dir a ');
  t.match(reminder(recover(), '--data-dir', 'a'), 'Add --data-dir a ');
  t.equal(reminder(verify()), '');
  t.equal(reminder(recover(), '--data-dir', 'm1', 'm2'), '');
});
