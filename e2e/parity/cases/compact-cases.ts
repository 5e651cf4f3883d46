import { group } from '../parity-case.ts';
import { op } from '../session.ts';

export const compactCases = group('compact', [
  [
    'reads before, at and after the compaction revision',
    async (s) => {
      for (const value of ['1', '2', '3']) await s.put('a', value);
      await s.compact(2);
      for (const offset of [1, 2, 3]) await s.range({ key: 'a', revision: s.at(offset) });
      await s.range({ key: 'a' });
    },
  ],
  [
    'twice at the same revision',
    async (s) => {
      await s.putAll('a', 'b');
      await s.compact(1);
      await s.compact(1);
      await s.compact(2);
    },
  ],
  [
    'below the last compaction revision',
    async (s) => {
      await s.putAll('a', 'b', 'c');
      await s.compact(3);
      await s.compact(2);
    },
  ],
  [
    'at a future revision',
    async (s) => {
      await s.put('a', '1');
      await s.compact(2);
      await s.call('KV/Compact', { revision: 9_000_000 });
    },
  ],
  [
    'at revisions 0, -1 and 1',
    async (s) => {
      await s.call('KV/Compact', { revision: 0 });
      await s.call('KV/Compact', { revision: -1 });
      await s.call('KV/Compact', { revision: 1 });
    },
  ],
  [
    'at the current revision',
    async (s) => {
      await s.putAll('a', 'b');
      await s.compact(2);
      await s.range({ key: 'a', rangeEnd: 'z' });
      await s.range({ key: 'a', rangeEnd: 'z', revision: s.at(2) });
      await s.range({ key: 'a', rangeEnd: 'z', revision: s.at(1) });
    },
  ],
  [
    'a physical compaction',
    async (s) => {
      await s.putAll('a', 'a', 'b');
      await s.compact(2, true);
      await s.range({ key: 'a', revision: s.at(1) });
      await s.range({ key: 'a', revision: s.at(2) });
    },
  ],
  [
    'physical, at a compacted or future revision',
    async (s) => {
      await s.put('a');
      await s.compact(1, true);
      await s.compact(1, true);
      await s.compact(5, true);
    },
  ],
  [
    'at a deletion: the key stays absent until it is put again',
    async (s) => {
      await s.put('a', '1');
      await s.del('a');
      await s.put('b', '1');
      await s.compact(2, true);
      await s.range({ key: 'a', revision: s.at(2) });
      await s.range({ key: 'a' });
      await s.put('a', '2');
      await s.range({ key: 'a' });
    },
  ],
  [
    'before a deletion: the key is still readable at the compaction revision',
    async (s) => {
      await s.put('a', '1');
      await s.put('b', '1');
      await s.del('a');
      await s.compact(2, true);
      await s.range({ key: 'a', revision: s.at(2) });
      await s.range({ key: 'a', revision: s.at(3) });
    },
  ],
  [
    'keeps versions and create revisions',
    async (s) => {
      for (const value of ['1', '2', '3']) await s.put('a', value);
      await s.compact(3, true);
      await s.put('a', '4', { prevKv: true });
      await s.range({ key: 'a' });
    },
  ],
  [
    'a transaction reads a compacted revision',
    async (s) => {
      await s.putAll('a', 'b');
      await s.compact(2);
      await s.txn({ success: [op.range({ key: 'a', revision: s.at(1) })] });
      await s.txn({ success: [op.range({ key: 'a', revision: s.at(2) })] });
    },
  ],
  [
    'countOnly and keysOnly at a compacted revision',
    async (s) => {
      await s.putAll('a', 'b');
      await s.compact(2);
      await s.range({ key: 'a', rangeEnd: 'z', revision: s.at(1), countOnly: true });
      await s.range({ key: 'a', rangeEnd: 'z', revision: s.at(1), keysOnly: true, serializable: true });
    },
  ],
]);
