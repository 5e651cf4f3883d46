import { group } from '../parity-case.ts';

const ids = group('watch, ids', [
  [
    'the server assigns ids from 0',
    async (s) => {
      const w = s.watch();
      for (const key of ['a', 'b', 'c']) await w.created({ key });
    },
  ],
  [
    'the client may choose an id, and the server skips ids that are in use',
    async (s) => {
      const w = s.watch();
      await w.created({ key: 'a', watchId: 5 });
      await w.created({ key: 'b', watchId: 1 });
      await w.created({ key: 'c' });
      await w.created({ key: 'd' });
      await w.created({ key: 'e' });
      await s.put('a', '1');
      await w.events(1);
    },
  ],
  [
    'a duplicate id',
    async (s) => {
      const w = s.watch();
      await w.created({ key: 'a', watchId: 5 });
      await w.created({ key: 'b', watchId: 5 });
      await s.put('a', '1');
      await w.events(1);
    },
  ],
  [
    'an id can be reused after its watcher was cancelled',
    async (s) => {
      const w = s.watch();
      await w.created({ key: 'a', watchId: 5 });
      w.cancel(5);
      await w.next();
      await w.created({ key: 'b', watchId: 5 });
      await s.put('b', '1');
      await w.events(1);
    },
  ],
  [
    'the client chooses a negative id',
    async (s) => {
      const w = s.watch();
      await w.created({ key: 'a', watchId: -7 });
      await s.put('a', '1');
      await w.events(1);
    },
  ],
  [
    'the client chooses -1, the id that marks a failed create',
    async (s) => {
      const w = s.watch();
      await w.created({ key: 'a', watchId: -1 });
    },
  ],
  [
    'two watchers of one key',
    async (s) => {
      const w = s.watch();
      await w.created({ key: 'a' });
      await w.created({ key: 'a', rangeEnd: 'b' });
      await s.put('a', '1');
      await w.events(2);
    },
  ],
  [
    'each stream has its own ids',
    async (s) => {
      const v = s.watch();
      const w = s.watch();
      await v.created({ key: 'a' });
      await w.created({ key: 'a' });
      await s.put('a', '1');
      await v.events(1);
      await w.events(1);
    },
  ],
]);

const ends = group('watch, end', [
  [
    'a cancelled watcher gets a confirmation, then no events',
    async (s) => {
      const w = s.watch();
      await w.created({ key: 'a' });
      await w.created({ key: 'b' });
      w.cancel(0);
      await w.next();
      await s.put('a', '1');
      await s.put('b', '1');
      await w.events(1);
    },
  ],
  [
    'cancelling an unknown watcher gets no response',
    async (s) => {
      const w = s.watch();
      w.cancel(3);
      await w.created({ key: 'a' });
    },
  ],
  [
    'cancelling twice gets one response',
    async (s) => {
      const w = s.watch();
      await w.created({ key: 'a' });
      w.cancel(0);
      w.cancel(0);
      await w.next();
      await w.created({ key: 'b' });
    },
  ],
  [
    'watchers keep getting events after the client half-closes the stream',
    async (s) => {
      const w = s.watch();
      await w.created({ key: 'a' });
      w.halfClose();
      await s.put('a', '1');
      await w.events(1);
    },
  ],
  [
    'a watch with hasleader works while there is a leader',
    async (s) => {
      const w = s.watch({ hasleader: 'true' });
      await w.created({ key: 'a' });
      await s.put('a', '1');
      await w.events(1);
    },
  ],
]);

export const watchStreamCases = [...ids, ...ends];
