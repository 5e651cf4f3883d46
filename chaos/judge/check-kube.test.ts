import t from 'tap';
import { cpuMs } from '../../base/testing/effort.ts';
import { checkKubeHistory } from './check-kube.ts';
import type { KubeEvent, KubeHistory, KubeRead, KubeWrite } from '../load/kube-history.ts';

const write = (number: number, kind: KubeWrite['kind'], startMs: number, version?: number): KubeWrite => ({
  object: 'a',
  number,
  kind,
  startMs,
  endMs: startMs + 5,
  outcome: 'ok',
  ...(version !== undefined && { resourceVersion: version }),
});
const read = (startMs: number, number: number | undefined, resourceVersion: number, listed = false): KubeRead => ({
  object: 'a',
  startMs,
  endMs: startMs + 5,
  ...(number !== undefined && { number }),
  resourceVersion,
  listed,
});
const event = (type: KubeEvent['type'], number: number, resourceVersion: number): KubeEvent => ({
  type,
  endMs: 1e9,
  object: 'a',
  number,
  resourceVersion,
});

/** A valid history of six writes: create, update, delete, create, an unanswered update, and a refused update. */
const good: KubeHistory = {
  writes: [
    write(1, 'create', 10, 100),
    write(2, 'update', 20, 110),
    write(3, 'delete', 30),
    write(4, 'create', 40, 130),
    { object: 'a', number: 5, kind: 'update', startMs: 50, outcome: 'unknown' },
    { ...write(6, 'update', 60), outcome: 'refused' },
  ],
  reads: [
    read(1, undefined, 90, true),
    read(16, 1, 100),
    read(22, 1, 105, true), // while update 2 was in flight
    read(26, 2, 110),
    read(36, undefined, 120, true),
    read(46, 4, 130),
    read(70, 5, 140, true),
  ],
  increments: [
    { counter: 'c', to: 1, outcome: 'ok' },
    { counter: 'c', to: 2, outcome: 'unknown' },
    { counter: 'c', to: 3, outcome: 'ok' },
    { counter: 'c', to: 3, outcome: 'refused' },
  ],
  counters: { c: 3 },
  watches: [
    {
      name: 'watcher',
      startVersion: 95,
      syncedVersion: 150,
      gaps: [],
      events: [
        event('ADDED', 1, 100),
        event('MODIFIED', 2, 110),
        event('DELETED', 2, 120),
        event('ADDED', 4, 130),
        event('MODIFIED', 5, 140),
      ],
    },
  ],
};

void t.test('checkKubeHistory accepts a correct server’s answers', (t) => {
  t.strictSame(checkKubeHistory(good), []);
  t.end();
});

const watched = (events: readonly KubeEvent[]): Partial<KubeHistory> => ({
  watches: [{ ...good.watches[0]!, events }],
});
const events = good.watches[0]!.events;

const seeded: Readonly<Record<string, [change: Partial<KubeHistory>, told: RegExp]>> = {
  'a read that misses an acknowledged update': [
    { reads: [read(26, 1, 100)] },
    /a read of a shows write 1, but write 2 had been acknowledged/,
  ],
  'a read that does not find an acknowledged object': [
    { reads: [read(16, undefined, 0)] },
    /does not find a, but write 1 had been acknowledged/,
  ],
  'an object that is back after its deletion': [
    { reads: [read(36, 2, 110)] },
    /shows write 2, but write 3 had been acknowledged/,
  ],
  'a read that misses an unanswered update that another read has shown': [
    { reads: [read(70, 5, 140), read(80, 4, 130)] },
    /shows write 4, but write 5 had been/,
  ],
  'a read that is older than a watch event': [{ reads: [read(2e9, 4, 130)] }, /shows write 4, but write 5 had been/],
  'a read that shows a write that has not begun': [{ reads: [read(11, 4, 130)] }, /shows write 4, which had not begun/],
  'a read that shows a refused write': [{ reads: [read(80, 6, 150)] }, /shows write 6, which never happened/],
  'a list with a lower resourceVersion than an earlier list': [
    { reads: [read(46, 4, 130, true), read(60, 4, 129, true)] },
    /a list has version 129, but a client had seen version 130/,
  ],
  'a write that does not increase the resourceVersion': [
    { writes: [write(1, 'create', 10, 100), write(2, 'update', 20, 100)], watches: [], reads: [] },
    /a: write 2 has version 100, but the earlier write 1 has 100/,
  ],
  'a lost increment': [{ counters: { c: 1 } }, /c is 1, but 2 increments were acknowledged and 1 are unknown/],
  'an increment done twice': [{ counters: { c: 4 } }, /c is 4, but 2 increments/],
  'the same increment acknowledged to two clients': [
    { increments: [...good.increments, { counter: 'c', to: 3, outcome: 'ok' }] },
    /two increments to 3 were acknowledged/,
  ],
  'a watch that left a write out': [
    watched(events.filter(({ number, type }) => number !== 2 || type === 'DELETED')),
    /got no event for write 2 of a, version 110/,
  ],
  'a watch that delivered an event twice': [
    watched([...events, event('MODIFIED', 5, 141)]),
    /got 2 events for write 5 of a/,
  ],
  'a watch whose resourceVersions decrease': [
    watched([events[1]!, events[0]!, ...events.slice(2)]),
    /got ADDED a with version 100 after version 110/,
  ],
  'a watch that left a deletion out': [
    watched(events.filter(({ type }) => type !== 'DELETED')),
    /got 0 DELETED events for write 3 of a/,
  ],
  'a watch that delivered a refused write': [
    watched([...events, event('MODIFIED', 6, 145)]),
    /got an event for write 6 of a, which never happened/,
  ],
  'a watch event whose version differs from the write’s response': [
    watched([{ ...events[0]!, resourceVersion: 99 }, ...events.slice(1)]),
    /write 1 of a with version 99, but its response had 100/,
  ],
};
for (const [name, [change, told]] of Object.entries(seeded)) {
  void t.test(`checkKubeHistory finds ${name}`, (t) => {
    t.match(
      checkKubeHistory({ ...good, ...change })
        .map(({ text }) => text)
        .join('\n'),
      told,
    );
    t.end();
  });
}

void t.test('checkKubeHistory does not expect events during a recorded gap in a watch', (t) => {
  const log = { ...good.watches[0]!, gaps: [[105, 115] as const] };
  const rest = events.filter(({ number }) => number !== 2);
  t.strictSame(checkKubeHistory({ ...good, watches: [{ ...log, events: rest }] }), []);
  t.end();
});

void t.test('checkKubeHistory does not take quadratic time for a long run', (t) => {
  const creates = Array.from({ length: 30_000 }, (_, i) => 2 * i + 1);
  const events = creates.flatMap((n) => [event('ADDED', n, n), event('DELETED', n, n + 1)]);
  const long: KubeHistory = {
    ...good,
    writes: creates.flatMap((n) => [write(n, 'create', 20 * n, n), write(n + 1, 'delete', 20 * n + 20)]),
    reads: creates.flatMap((n) => [read(20 * n + 10, n, n), read(20 * n + 30, undefined, n + 1)]),
    watches: [{ name: 'watcher', startVersion: 0, syncedVersion: events.length, gaps: [], events }],
  };
  t.ok(cpuMs(() => t.strictSame(checkKubeHistory(long), [])) < 10_000);
  t.end();
});
