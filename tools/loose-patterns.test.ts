import t from 'tap';
import { loosePatterns } from './loose-patterns.ts';

const cases: Record<string, [source: string, lines: number[]]> = {
  'an empty array as the whole pattern is reported': ['t.match(x, []);', [1]],
  'empty values on several lines are each reported': ['t.match(x, {\n  a: [],\n  b: [{ c: {} }],\n});', [2, 3]],
  'brackets in earlier strings do not hide a pattern': ["test.match(f(')', /[(']/), { a: [] });", [1]],
  'the value under test is ignored': ['t.match(plan([], {}), { a: 1 });', []],
  'arguments of a call in the pattern are ignored': ['t.match(x, { a: f(1, []) });', []],
  'strings and comments are ignored': ["t.match(x, { // a: []\n  a: 'b: []', c: /: {}/ });", []],
  'later statements are ignored': ['t.match(x, y);\nt.strictSame(x, []);', []],
};

for (const [name, [source, lines]] of Object.entries(cases))
  void t.test(`loosePatterns: ${name}`, async (t) => t.strictSame(loosePatterns(source), lines));

void t.test('loosePatterns reports a string for `reason`, as `t.match` matches it as a substring', async (t) => {
  t.strictSame(loosePatterns("t.match(a, {\n  code: 1,\n  reason: 'Ready' });"), [3]);
  t.strictSame(loosePatterns("t.hasStrict(a, { reason: 'Ready' });"), []);
  t.strictSame(loosePatterns("t.match(of({ name: 'a' }), { reason: /^Ready$/, message: 'not found' });"), []);
});
