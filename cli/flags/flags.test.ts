import { Command } from 'commander';
import t from 'tap';
import { addFlags, type Flag, type FlagValues } from './flags.ts';

const flags: readonly Flag[] = [
  { name: 'name', type: 'text', fallback: 'default', text: '' },
  { name: 'urls', accumulates: true, type: 'list', text: '' },
  { name: 'count', type: 'number', text: '' },
  { name: 'wait', type: 'duration', fallback: '15s', text: '', atLeast: 1 },
  { name: 'elect', type: 'boolean', fallback: 'true', text: '' },
];

function read(...argv: string[]): FlagValues {
  const command = new Command().exitOverride().configureOutput({ writeErr: () => {} });
  const values = addFlags(command, flags, [{ name: 'v', type: 'number' }]);
  command.action(() => {});
  command.parse(argv, { from: 'user' });
  return values();
}

void t.test('flags are parsed by their type, as --flag=value or --flag value', (t) => {
  const values = read('--name=m1', '--urls', 'a,b', '--count=3', '--wait', '1m30s', '--elect=false');
  t.equal(values.text('name'), 'm1');
  t.strictSame(values.list('urls'), ['a', 'b']);
  t.strictSame(read('--name=m1', '--urls=a,b', '--urls=c').list('urls'), ['a', 'b', 'c']);
  t.equal(values.number('count'), 3);
  t.equal(values.number('wait'), 90_000);
  t.equal(values.boolean('elect'), false);
  t.end();
});

void t.test('hidden flags are accepted, and isGiven reports them', (t) => {
  t.equal(read('--v=2').isGiven('v'), true);
  t.equal(read().isGiven('v'), false);
  t.end();
});

void t.test('omitted flags have their defaults, if any', (t) => {
  const values = read();
  t.equal(values.text('name'), 'default');
  t.equal(values.optional('count'), undefined);
  t.equal(values.number('wait'), 15_000);
  t.equal(read('--elect').boolean('elect'), true);
  t.end();
});

void t.test('the error for an invalid value or an unknown flag names the flag', (t) => {
  t.throws(() => read('--count=many'), { message: /invalid argument "many" for "--count"/ });
  t.throws(() => read('--wait=10'), { message: /invalid argument "10" for "--wait"/ });
  t.throws(() => read('--wait=0'), { message: '--wait must be at least 1ms, not 0' });
  t.throws(() => read('--elect=maybe'), { message: /true or false/ });
  t.throws(() => read('--nme=x'), { message: /unknown option '--nme=x'/ });
  t.end();
});

void t.test('reading an unknown flag throws', (t) => {
  const values = read('--name=m1');
  for (const getter of ['text', 'optional', 'number', 'boolean', 'list', 'isGiven'] as const) {
    t.throws(() => values[getter]('nme'), { message: 'this command has no flag --nme' }, getter);
  }
  t.end();
});
