import { group, type ParityCase } from '../parity-case.ts';
import { op, type CompareIn, type OpIn, type Session } from '../session.ts';

const results = { equal: 0, greater: 1, less: 2, 'not equal': 3 } as const;
const targets = { version: 0, create: 1, mod: 2, value: 3, lease: 4 } as const;
type Target = keyof typeof targets;

const yes = [op.put('yes', '1')];
const no = [op.put('no', '1')];

/** For each compare target: operands below, equal to and above what key `a` has after `threeKeys` has run. */
const operands: Readonly<Record<Target, readonly ((s: Session) => CompareIn)[]>> = {
  version: [0, 1, 2, 3].map((version) => () => ({ version })),
  create: [0, 1, 2].map((offset) => (s) => ({ createRevision: s.at(offset) })),
  mod: [2, 3, 4].map((offset) => (s) => ({ modRevision: s.at(offset) })),
  value: ['', '1', '2', '3'].map((value) => () => ({ value })),
  lease: [0n, 6n, 7n, 8n].map((lease) => () => ({ lease })),
};

/** Puts `a` (revision +1), `b` (+2), `a` again with lease 7 (+3), and `c` (+4). */
async function threeKeys(s: Session): Promise<void> {
  await s.quietly('Lease/LeaseGrant', { ID: 7n, TTL: 1000 });
  await s.quietly('KV/Put', { key: 'a', value: '1' });
  await s.quietly('KV/Put', { key: 'b', value: '2' });
  await s.quietly('KV/Put', { key: 'a', value: '2', lease: 7n });
  await s.quietly('KV/Put', { key: 'c', value: '2' });
}

const compares = Object.entries(targets).flatMap(([target, number]) =>
  Object.entries(results).map(([result, resultNumber]): ParityCase => ({
    name: `txn, compare: ${target} ${result}`,
    run: async (s) => {
      await threeKeys(s);
      for (const operand of operands[target as Target]) {
        await s.txn({ compare: [{ key: 'a', target: number, result: resultNumber, ...operand(s) }] });
      }
      const [first] = operands[target as Target];
      // a missing key, and a range
      await s.txn({ compare: [{ key: 'none', target: number, result: resultNumber, ...first?.(s) }] });
      await s.txn({ compare: [{ key: 'a', rangeEnd: 'd', target: number, result: resultNumber, ...first?.(s) }] });
      await s.txn({ compare: [{ key: 'x', rangeEnd: 'z', target: number, result: resultNumber, ...first?.(s) }] });
      // without an operand
      await s.txn({ compare: [{ key: 'a', target: number, result: resultNumber }] });
      await s.txn({ compare: [{ key: 'none', target: number, result: resultNumber }] });
    },
  })),
);

const comparing = group('txn, compares', [
  ['without compares, the success branch runs', (s) => s.txn({ success: yes, failure: no })],
  [
    'two true compares',
    (s) =>
      s.txn({
        compare: [
          { key: 'q', version: 0 },
          { key: 'r', version: 0 },
        ],
        success: yes,
        failure: no,
      }),
  ],
  [
    'one true and one false compare',
    (s) =>
      s.txn({
        compare: [
          { key: 'q', version: 0 },
          { key: 'r', version: 1 },
        ],
        success: yes,
        failure: no,
      }),
  ],
  ['no key', (s) => s.txn({ compare: [{ key: '', version: 0 }], success: yes })],
  ['an empty key with a range end', (s) => s.txn({ compare: [{ key: '', rangeEnd: 'z', version: 0 }], success: yes })],
  ['an invalid target', (s) => s.txn({ compare: [{ key: 'a', target: 5, version: 0 }], success: yes, failure: no })],
  ['an invalid result', (s) => s.txn({ compare: [{ key: 'a', result: 4, version: 0 }], success: yes, failure: no })],
  [
    'an operand that does not match the target',
    async (s) => {
      await threeKeys(s);
      await s.txn({ compare: [{ key: 'a', target: 3, version: 2 }], success: yes, failure: no });
      await s.txn({ compare: [{ key: 'a', target: 0, value: '2' }], success: yes, failure: no });
      await s.txn({ compare: [{ key: 'none', target: 0, value: '2' }], success: yes, failure: no });
    },
  ],
  [
    'an open-ended range',
    async (s) => {
      await threeKeys(s);
      await s.txn({ compare: [{ key: 'a', rangeEnd: '\0', target: 0, result: 1, version: 0 }] });
      await s.txn({ compare: [{ key: 'b', rangeEnd: '\0', target: 0, result: 0, version: 1 }] });
      await s.txn({ compare: [{ key: 'a', rangeEnd: '\0', target: 0, result: 0, version: 1 }] });
    },
  ],
  ['a reversed range', (s) => s.txn({ compare: [{ key: 'd', rangeEnd: 'a', version: 5 }], success: yes, failure: no })],
  [
    'an empty value as the operand',
    async (s) => {
      await s.put('e', '');
      await s.txn({ compare: [{ key: 'e', target: 3, value: '' }], success: yes, failure: no });
      await s.txn({ compare: [{ key: 'none', target: 3, value: '' }], success: yes, failure: no });
    },
  ],
  [
    'a deleted key',
    async (s) => {
      await s.put('d', '1');
      await s.del('d');
      await s.txn({ compare: [{ key: 'd', target: 1, createRevision: 0 }] });
      await s.txn({ compare: [{ key: 'd', target: 2, modRevision: 0 }] });
    },
  ],
  [
    'the compares that kube-apiserver uses to create, update and delete',
    async (s) => {
      const mod = (modRevision: number): CompareIn => ({ key: 'k', target: 2, modRevision });
      await s.txn({ compare: [mod(0)], success: [op.put('k', '1')] });
      await s.txn({ compare: [mod(0)], success: [op.put('k', '2')], failure: [op.range({ key: 'k' })] });
      await s.txn({ compare: [mod(s.at(1))], success: [op.put('k', '2')], failure: [op.range({ key: 'k' })] });
      await s.txn({ compare: [mod(s.at(1))], success: [op.del('k')], failure: [op.range({ key: 'k' })] });
      await s.txn({ compare: [mod(s.at(2))], success: [op.del('k')], failure: [op.range({ key: 'k' })] });
    },
  ],
]);

const operations = group('txn, operations', [
  ['an empty transaction', (s) => s.txn({})],
  [
    'reads see the writes before them',
    (s) =>
      s.txn({
        success: [
          op.range({ key: 'a' }),
          op.put('a', '1'),
          op.range({ key: 'a' }),
          op.put('b', '2'),
          op.range({ key: 'a', rangeEnd: 'z' }),
        ],
      }),
  ],
  [
    'puts and a delete, each of a different key',
    async (s) => {
      await s.putAll('a', 'b');
      await s.txn({
        success: [
          op.del('a', { prevKv: true }),
          op.put('c', '1', { prevKv: true }),
          op.put('b', '2', { prevKv: true }),
        ],
      });
      await s.range({ key: 'a', rangeEnd: 'z' });
    },
  ],
  [
    'deletes that overlap',
    async (s) => {
      await s.putAll('a', 'b', 'c');
      await s.txn({
        success: [op.del('a', { rangeEnd: 'c' }), op.del('b', { rangeEnd: 'z', prevKv: true }), op.del('a')],
      });
    },
  ],
  [
    'only reads',
    async (s) => {
      await s.putAll('a', 'b');
      await s.txn({ success: [op.range({ key: 'a' }), op.range({ key: 'a', rangeEnd: 'z', countOnly: true })] });
    },
  ],
  [
    'reads with all options',
    async (s) => {
      await s.putAll('a', 'b', 'c');
      await s.txn({
        success: [
          op.range({ key: 'a', rangeEnd: 'z', limit: 1 }),
          op.range({ key: 'a', rangeEnd: 'z', sortOrder: 2, limit: 2, keysOnly: true }),
          op.range({ key: 'a', rangeEnd: 'z', revision: s.at(2) }),
          op.range({ key: 'a', rangeEnd: 'z', minModRevision: s.at(2) }),
        ],
      });
    },
  ],
  [
    'deleting a missing key creates no revision',
    async (s) => {
      await s.txn({ success: [op.del('a')] });
      await s.txn({ success: [op.del('a'), op.range({ key: 'a' })] });
      await s.put('a', '1');
    },
  ],
  [
    'a delete, then a read',
    async (s) => {
      await s.putAll('a');
      await s.txn({ success: [op.del('a'), op.range({ key: 'a' }), op.range({ key: 'a', revision: s.at(1) })] });
    },
  ],
  [
    'a read at the transaction’s own revision is a future read',
    async (s) => {
      await s.txn({ success: [op.put('a', '1'), op.range({ key: 'a', revision: s.at(1) })] });
      await s.range({ key: 'a' });
    },
  ],
  [
    'a put, then a read at the previous revision',
    async (s) => {
      await s.put('a', '0');
      await s.txn({ success: [op.put('a', '1'), op.range({ key: 'a', revision: s.at(1) })] });
    },
  ],
  [
    'a read of a compacted revision, after a put',
    async (s) => {
      await s.putAll('a', 'b', 'c');
      await s.compact(3);
      await s.txn({ success: [op.put('d', '1'), op.range({ key: 'a', revision: s.at(1) })] });
      await s.range({ key: 'd' });
    },
  ],
  [
    'a read of a future revision as the only operation',
    async (s) => {
      await s.txn({ success: [op.range({ key: 'a', revision: s.at(9) })] });
    },
  ],
  [
    'in the branch that is not taken, a read of a future revision',
    async (s) => {
      await s.txn({ success: yes, failure: [op.range({ key: 'a', revision: s.at(9) })] });
    },
  ],
  [
    'puts with a lease',
    async (s) => {
      await s.grant({ ID: 7n, TTL: 1000 });
      await s.txn({ success: [op.put('a', '1', { lease: 7n }), op.range({ key: 'a' })] });
      await s.txn({ success: [op.put('b', '1'), op.put('c', '1', { lease: 99n })] });
      await s.range({ key: 'a', rangeEnd: 'z' });
    },
  ],
  [
    'puts with ignoreValue or ignoreLease',
    async (s) => {
      await s.put('a', '1');
      await s.txn({ success: [op.put('a', '', { ignoreValue: true, prevKv: true })] });
      await s.txn({ success: [op.put('b', '', { ignoreValue: true })] });
      await s.txn({ success: [op.put('b', '1', { ignoreLease: true })] });
      await s.txn({ success: [op.put('a', 'x', { ignoreValue: true })] });
      await s.txn({ success: [op.put('a', 'x', { ignoreLease: true, lease: 3n })] });
      await s.range({ key: 'a', rangeEnd: 'z' });
    },
  ],
  [
    'an empty operation',
    async (s) => {
      await s.txn({ success: [{}] });
      await s.txn({ success: [op.put('a', '1'), {}] });
      await s.txn({ failure: [{}] });
    },
  ],
]);

const refused = group('txn, refused', [
  ['no key in a put', (s) => s.txn({ success: [op.put('')] })],
  ['no key in a range', (s) => s.txn({ success: [op.range({ key: '' })] })],
  ['no key in a delete', (s) => s.txn({ failure: [op.del('')] })],
  ['an invalid sort option', (s) => s.txn({ success: [op.range({ key: 'a', sortOrder: 9 })] }), { since: '3.6' }],
  ['a key put twice', (s) => s.txn({ success: [op.put('a', '1'), op.put('a', '2')] })],
  ['a key put twice in the branch that is not taken', (s) => s.txn({ failure: [op.put('a', '1'), op.put('a', '2')] })],
  ['a key put in each branch', (s) => s.txn({ success: [op.put('a', '1')], failure: [op.put('a', '2')] })],
  ['a key put and deleted', (s) => s.txn({ success: [op.put('a', '1'), op.del('a')] })],
  ['a key deleted and put', (s) => s.txn({ success: [op.del('a'), op.put('a', '1')] })],
  ['a key put and its range deleted', (s) => s.txn({ success: [op.put('b', '1'), op.del('a', { rangeEnd: 'c' })] })],
  [
    'a put at the exclusive end of a deleted range',
    (s) => s.txn({ success: [op.put('c', '1'), op.del('a', { rangeEnd: 'c' })] }),
  ],
  [
    'a put inside an open-ended deleted range',
    (s) => s.txn({ success: [op.put('z', '1'), op.del('a', { rangeEnd: '\0' })] }),
    { differs: 'Transactions that put a key and delete it by a `range_end` of `\\0`' },
  ],
  [
    'a key put, and a reversed range deleted',
    (s) => s.txn({ success: [op.put('b', '1'), op.del('c', { rangeEnd: 'a' })] }),
  ],
]);

const many = (count: number): OpIn[] => Array.from({ length: count }, (_, i) => op.range({ key: `k${i}` }));
const manyCompares = (count: number): CompareIn[] =>
  Array.from({ length: count }, (_, i) => ({ key: `k${i}`, version: 0 }));

const limits = group('txn, limit of 128 operations', [
  ['128 operations are accepted', (s) => s.txn({ success: many(128) })],
  ['129 operations are refused', (s) => s.txn({ success: many(129) })],
  ['129 operations in the failure branch are refused', (s) => s.txn({ failure: many(129) })],
  ['128 compares', (s) => s.txn({ compare: manyCompares(128) })],
  ['129 compares', (s) => s.txn({ compare: manyCompares(129) })],
  [
    '128 compares, and 128 operations in each branch',
    (s) => s.txn({ compare: manyCompares(128), success: many(128), failure: many(128) }),
  ],
  ['127 reads and an empty nested transaction', (s) => s.txn({ success: [...many(127), op.txn({})] })],
  [
    '127 reads and a nested transaction with one read',
    (s) => s.txn({ success: [...many(127), op.txn({ success: many(1) })] }),
  ],
  ['a nested transaction with 127 reads', (s) => s.txn({ success: [op.txn({ success: many(127) })] })],
  ['a nested transaction with 128 reads', (s) => s.txn({ success: [op.txn({ success: many(128) })] })],
  ['128 puts', (s) => s.txn({ success: Array.from({ length: 128 }, (_, i) => op.put(`k${i}`, String(i))) })],
]);

export const txnCases = [...compares, ...comparing, ...operations, ...refused, ...limits];
