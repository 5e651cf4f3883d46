import { group } from '../parity-case.ts';
import { op } from '../session.ts';

const starts = group('watch, start', [
  [
    'from now',
    async (s) => {
      const w = s.watch();
      await w.created({ key: 'a' });
      await s.put('a', '1');
      await w.events(1);
      await s.del('a');
      await w.events(1);
    },
  ],
  [
    'from a past revision',
    async (s) => {
      await s.put('a', '1');
      await s.put('a', '2');
      await s.del('a');
      const w = s.watch();
      await w.created({ key: 'a', startRevision: s.at(1) });
      await w.events(3);
    },
  ],
  [
    'from the middle of the history, then live events',
    async (s) => {
      await s.put('a', '1');
      await s.put('a', '2');
      const w = s.watch();
      await w.created({ key: 'a', startRevision: s.at(2) });
      await w.events(1);
      await s.put('a', '3');
      await w.events(1);
    },
  ],
  [
    'from the current revision',
    async (s) => {
      await s.put('a', '1');
      const w = s.watch();
      await w.created({ key: 'a', startRevision: s.at(1) });
      await w.events(1);
    },
  ],
  [
    'from the next revision',
    async (s) => {
      await s.put('a', '1');
      const w = s.watch();
      await w.created({ key: 'a', startRevision: s.at(2) });
      await s.put('a', '2');
      await w.events(1);
    },
  ],
  [
    'from a future revision: earlier events are not sent',
    async (s) => {
      const w = s.watch();
      await w.created({ key: 'a', startRevision: s.at(3) });
      for (const value of ['1', '2', '3', '4']) await s.put('a', value);
      await w.events(2);
    },
  ],
  [
    'from a compacted revision',
    async (s) => {
      for (const value of ['1', '2', '3']) await s.put('a', value);
      await s.compact(3);
      const w = s.watch();
      await w.created({ key: 'a', startRevision: s.at(1) });
      await w.next();
    },
  ],
  [
    'from the compaction revision',
    async (s) => {
      for (const value of ['1', '2', '3']) await s.put('a', value);
      await s.compact(2);
      const w = s.watch();
      await w.created({ key: 'a', startRevision: s.at(2) });
      await w.events(2);
    },
  ],
  [
    'from a compaction revision that is a deletion',
    async (s) => {
      await s.put('a', '1');
      await s.del('a');
      await s.compact(2, true);
      const w = s.watch();
      await w.created({ key: 'a', startRevision: s.at(2) });
      await w.events(1);
    },
    { since: '3.6' },
  ],
  [
    'from a compacted revision: the stream still accepts another watcher',
    async (s) => {
      for (const value of ['1', '2', '3']) await s.put('a', value);
      await s.compact(3);
      const w = s.watch();
      await w.created({ key: 'a', startRevision: s.at(1) });
      await w.next();
      await w.created({ key: 'a' });
      await s.put('a', '4');
      await w.events(1);
    },
  ],
  [
    'from a negative revision',
    async (s) => {
      const w = s.watch();
      await w.created({ key: 'a', startRevision: -1 });
    },
    { since: '3.6' },
  ],
  [
    'from revision 1 after a compaction',
    async (s) => {
      await s.put('a', '1');
      await s.compact(1);
      const w = s.watch();
      await w.created({ key: 'a', startRevision: 1 });
      await w.next();
    },
  ],
]);

const ranges = group('watch, range', [
  [
    'a prefix',
    async (s) => {
      const w = s.watch();
      await w.created({ key: 'p/', rangeEnd: 'p0' });
      for (const key of ['p', 'p/a', 'p/b', 'p0', 'p/c']) await s.put(key, '1');
      await w.events(3);
    },
  ],
  [
    'an open-ended range',
    async (s) => {
      const w = s.watch();
      await w.created({ key: 'b', rangeEnd: '\0' });
      for (const key of ['a', 'b', 'z']) await s.put(key, '1');
      await w.events(2);
    },
  ],
  [
    'an empty key with an open end matches all keys',
    async (s) => {
      const w = s.watch();
      await w.created({ key: '', rangeEnd: '\0' });
      await s.put('\x01', '1');
      await s.put('z', '1');
      await w.events(2);
    },
  ],
  [
    'an empty key without a range end',
    async (s) => {
      const w = s.watch();
      await w.created({ key: '' });
      await s.put('\0', '1');
      await w.events(1);
    },
  ],
  [
    'a reversed range',
    async (s) => {
      const w = s.watch();
      await w.created({ key: 'b', rangeEnd: 'a' });
      await w.created({ key: 'b' });
      await s.put('b', '1');
      await w.events(1);
    },
  ],
  [
    'a range end equal to the key',
    async (s) => {
      const w = s.watch();
      await w.created({ key: 'b', rangeEnd: 'b' });
    },
  ],
  [
    'the events of a transaction arrive in one response, in order',
    async (s) => {
      await s.put('c', '1');
      const w = s.watch();
      await w.created({ key: 'a', rangeEnd: 'z' });
      await s.txn({ success: [op.put('b', '1'), op.put('a', '1'), op.del('c')] });
      await w.next();
    },
  ],
  [
    'the events of a range deletion arrive in one response',
    async (s) => {
      await s.putAll('a', 'b', 'c');
      const w = s.watch();
      await w.created({ key: 'a', rangeEnd: 'z' });
      await s.del('a', { rangeEnd: 'c' });
      await w.next();
    },
  ],
  [
    'a revoked lease deletes its keys in one revision',
    async (s) => {
      await s.grant({ ID: 7n, TTL: 1000 });
      await s.put('a', '1', { lease: 7n });
      await s.put('b', '1', { lease: 7n });
      const w = s.watch();
      await w.created({ key: 'a', rangeEnd: 'z', prevKv: true });
      await s.call('Lease/LeaseRevoke', { ID: 7n });
      await w.next();
    },
  ],
]);

const options = group('watch, options', [
  [
    'with prevKv',
    async (s) => {
      await s.put('a', '1');
      const w = s.watch();
      await w.created({ key: 'a', prevKv: true });
      await s.put('a', '2');
      await s.del('a');
      await s.put('a', '3');
      await w.events(3);
    },
  ],
  [
    'prevKv of past events',
    async (s) => {
      for (const value of ['1', '2', '3']) await s.put('a', value);
      const w = s.watch();
      await w.created({ key: 'a', prevKv: true, startRevision: s.at(1) });
      await w.events(3);
    },
  ],
  [
    'prevKv that was compacted',
    async (s) => {
      for (const value of ['1', '2', '3']) await s.put('a', value);
      await s.compact(2, true);
      const w = s.watch();
      await w.created({ key: 'a', prevKv: true, startRevision: s.at(2) });
      await w.events(2);
    },
  ],
  [
    'the NOPUT filter',
    async (s) => {
      const w = s.watch();
      await w.created({ key: 'a', filters: [0] });
      await s.put('a', '1');
      await s.del('a');
      await w.events(1);
    },
  ],
  [
    'the NODELETE filter',
    async (s) => {
      const w = s.watch();
      await w.created({ key: 'a', filters: [1] });
      await s.put('a', '1');
      await s.del('a');
      await s.put('a', '2');
      await w.events(2);
    },
  ],
  [
    'the NOPUT filter on past events',
    async (s) => {
      await s.put('a', '1');
      await s.del('a');
      const w = s.watch();
      await w.created({ key: 'a', filters: [0], startRevision: s.at(1) });
      await w.events(1);
    },
  ],
  [
    'an invalid filter',
    async (s) => {
      const w = s.watch();
      await w.created({ key: 'a', filters: [7] });
      await s.put('a', '1');
      await w.events(1);
    },
  ],
  [
    'a progress request on a stream without events',
    async (s) => {
      const w = s.watch();
      await w.created({ key: 'a' });
      await s.put('b', '1');
      w.askProgress();
      await w.next();
    },
  ],
  [
    'a progress request after an event',
    async (s) => {
      const w = s.watch();
      await w.created({ key: 'a' });
      await s.put('a', '1');
      await w.events(1);
      w.askProgress();
      await w.next();
    },
  ],
  [
    'the fragment option with a small event',
    async (s) => {
      const w = s.watch();
      await w.created({ key: 'a', fragment: true });
      await s.put('a', '1');
      await w.next();
    },
  ],
]);

export const watchCases = [...starts, ...ranges, ...options];
