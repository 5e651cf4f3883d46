import t from 'tap';
import { loosePatterns } from './loose-patterns.ts';

const cases: Record<string, [source: string, lines: number[]]> = {
  'a whole pattern': ['t.match(x, []);', [1]],
  'fields on several lines': ['t.match(x, {\n  a: [],\n  b: [{ c: {} }],\n});', [2, 3]],
  'after strings with brackets': ["test.match(f(')', /[(']/), { a: [] });", [1]],
  'the value under test': ['t.match(plan([], {}), { a: 1 });', []],
  'arguments of a call in the pattern': ['t.match(x, { a: f(1, []) });', []],
  'strings and comments': ["t.match(x, { // a: []\n  a: 'b: []', c: /: {}/ });", []],
  'later statements': ['t.match(x, y);\nt.strictSame(x, []);', []],
};

for (const [name, [source, lines]] of Object.entries(cases))
  void t.test(`loosePatterns: ${name}`, async (t) => t.strictSame(loosePatterns(source), lines));

void t.test('loosePatterns reports a name given as a string, which `t.match` treats as a substring', async (t) => {
  t.strictSame(loosePatterns("t.match(a, {\n  code: 1,\n  reason: 'Ready' });"), [3]);
  t.strictSame(loosePatterns("t.hasStrict(a, { reason: 'Ready' });"), []);
  t.strictSame(loosePatterns("t.match(of({ name: 'a' }), { reason: /^Ready$/, message: 'not found' });"), []);
});
