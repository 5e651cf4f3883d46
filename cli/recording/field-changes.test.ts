import t from 'tap';
import { fieldChanges } from './field-changes.ts';

void t.test('fieldChanges lists changed fields, and identifies list items by their type or name', (t) => {
  const before = { replicas: 1, conditions: [{ type: 'Ready', status: 'False' }], args: ['a'], same: { a: 1 } };
  const after = {
    replicas: 2,
    conditions: [{ type: 'Ready', status: 'True' }],
    args: ['a', 'b'],
    same: { a: 1 },
    more: 0,
  };
  t.strictSame(fieldChanges(before, after), [
    'replicas: 1 → 2',
    'conditions[Ready].status: "False" → "True"',
    'args: ["a"] → ["a","b"]',
    'more: none → 0',
  ]);
  t.match(fieldChanges({ a: 'x'.repeat(500) }, {}), [/^a: "x{79}… → none$/]);
  const env = [{ name: 'a' }, { name: 'b' }];
  t.strictSame(fieldChanges({ env }, { env: env.toReversed() }), ['env: order [a][b] → [b][a]']);
  t.end();
});
