import t from 'tap';
import { silentLog } from '../../../base/log.ts';
import { RuleBook, transactions } from './rule-book.ts';
import type { RulePart } from './rule-part.ts';
import { RuleTable } from './rule-table.ts';

const part = (chains: RulePart['chains'], elements: RulePart['elements'] = []): RulePart => ({
  chains,
  sets: {},
  elements,
});
const lead = (verdict: string): RulePart['elements'] => [['ips', '10.96.0.9', verdict]];

void t.test('RuleBook adds a chain before any reference to it, and deletes it only once none is left', (t) => {
  const book = new RuleBook('ip t');
  const change = (name: string, next: RulePart | undefined): readonly (readonly string[])[] =>
    book.change(new Map([[name, next]]));
  t.strictSame(change('a', part({ one: ['accept'] }, lead('goto one'))), [
    ['add chain ip t one'],
    ['add rule ip t one accept'],
    ['add element ip t ips { 10.96.0.9 : goto one }'],
  ]);
  t.strictSame(change('a', part({ one: ['accept'] }, lead('goto one'))), [], 'unchanged rules are not rewritten');
  t.strictSame(change('a', part({ one: ['drop'] }, lead('goto one'))), [
    ['flush chain ip t one', 'add rule ip t one drop'],
  ]);
  t.strictSame(change('a', part({ two: ['drop'] }, lead('goto two'))), [
    ['add chain ip t two'],
    ['add rule ip t two drop'],
    ['delete element ip t ips { 10.96.0.9 }', 'add element ip t ips { 10.96.0.9 : goto two }'],
    ['flush chain ip t one'],
    ['delete chain ip t one'],
  ]);
  t.strictSame(change('a', undefined), [
    ['delete element ip t ips { 10.96.0.9 }'],
    ['flush chain ip t two'],
    ['delete chain ip t two'],
  ]);
  t.end();
});

void t.test('if two Services claim an address, the first by name gets it, in any order of events', (t) => {
  const a = part({}, lead('goto a'));
  const b = part({}, lead('goto b'));
  const first = new RuleBook('ip t');
  const second = new RuleBook('ip t');
  first.change(new Map([['a', a]]));
  t.strictSame(first.change(new Map([['b', b]])), []);
  second.change(new Map([['b', b]]));
  t.match(second.change(new Map([['a', a]])), [[/^delete/, /goto a/]]);
  t.match(second.change(new Map([['a', undefined]])), [[/^delete/, /goto b/]]);
  t.end();
});

void t.test('`transactions` splits a script only between steps', (t) => {
  const steps = [['aaaa'], ['bbbb', 'cccc'], ['dddd']];
  t.strictSame(transactions(steps, 10), ['aaaa\n', 'bbbb\ncccc\n', 'dddd\n']);
  t.strictSame(transactions(steps, 1000), ['aaaa\nbbbb\ncccc\ndddd\n']);
  t.strictSame(transactions([], 10), []);
  t.end();
});

void t.test('RuleTable keeps the active table, even if writing its replacement fails repeatedly', async (t) => {
  for (const live of ['t-a', 't-b']) {
    const tables = new Map([[live, 'type nat hook output priority -100;']]);
    const run = async (script: string): Promise<string> => {
      if (script.includes('add map')) throw new Error('no memory');
      if (script === 'list tables\n') return [...tables.keys()].map((name) => `table ip ${name}\n`).join('');
      const [, verb, name = ''] = /(list|delete) table ip (\S+)/.exec(script) ?? [];
      if (verb === 'delete') tables.set(name, '');
      return tables.get(name) ?? '';
    };
    const frame = { name: 't', base: () => ['add map'], hooks: () => [] };
    const table = new RuleTable({ family: 'IPv4', frame, run, log: silentLog });
    for (let i = 0; i < 3; i++)
      await t.rejects(
        table.apply(new Map(), () => new Map()),
        /no memory/,
      );
    t.match(tables.get(live), /hook/, live);
  }
});
