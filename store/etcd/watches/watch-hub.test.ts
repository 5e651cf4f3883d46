import t from 'tap';
import { systemClock } from '../../../base/clock.ts';
import { seededRandom } from '../../../base/random.ts';
import { nextTurn } from '../../../base/time/slices.ts';
import { keyBytes, keyName, keyRange } from '../../mvcc/key-name.ts';
import { MvccStore } from '../../mvcc/mvcc-store.ts';
import type { StoreEvent } from '../../mvcc/types.ts';
import { WatchHub, type Watcher, type WatchOutlet } from './watch-hub.ts';

const b = keyBytes;
/**
 * Waits for several event loop turns, in which the hub serves lagging watchers. A fixed delay could be too short on a
 * busy machine.
 */
const turns = async (): Promise<void> => {
  for (let i = 0; i < 20; i++) await new Promise((resolve) => setImmediate(resolve));
};
const noSink = { putRecord() {}, dropRecord() {}, putLease() {}, dropLease() {} };

/** records what it receives; signals backpressure while `full` */
class Recorder implements WatchOutlet {
  readonly seen: string[] = [];
  full = false;
  #drain = (): void => {};
  deliver(_watcher: Watcher, events: readonly StoreEvent[], revision: number, _continues: boolean): boolean {
    const list = events.map((e) => `${e.type ? '-' : '+'}${keyName(e.kv.key)}@${e.kv.modRevision}`);
    this.seen.push(`${list.join(' ')} to ${revision}`);
    return !this.full;
  }
  compacted(_watcher: Watcher, compactRevision: number): void {
    this.seen.push(`compacted ${compactRevision}`);
  }
  progress(revision: number): void {
    this.seen.push(`progress ${revision}`);
  }
  drained(): Promise<void> {
    return new Promise((resolve) => (this.#drain = resolve));
  }
  drain(): void {
    this.full = false;
    this.#drain();
  }
  take(): string[] {
    return this.seen.splice(0);
  }
}

function make() {
  const store = new MvccStore(noSink);
  const hub = new WatchHub(() => store, systemClock);
  const recorder = new Recorder();
  const outlet = hub.open(recorder);
  const put = (...keys: string[]): void => {
    for (const key of keys) store.put({ key: b(key), value: b('v') });
    hub.notify();
  };
  const watch = (key: string, end = '', startRevision = 0, more = {}): Watcher =>
    hub.watch(outlet, {
      range: keyRange(b(key), b(end)),
      startRevision,
      prevKv: false,
      noPut: false,
      noDelete: false,
      ...more,
    });
  return { store, hub, recorder, outlet, put, watch };
}

void t.test('a watcher gets matching events once and in order, with each revision in one response', async (t) => {
  const { store, hub, recorder, put, watch } = make();
  watch('a', 'c');
  put('a', 'x', 'b');
  t.strictSame(recorder.take(), ['+a@2 +b@4 to 4']);
  store.txn({
    compare: [],
    success: [{ requestPut: { key: b('a'), value: b('1') } }, { requestDeleteRange: { key: b('b') } }],
    failure: [],
  });
  hub.notify();
  t.strictSame(recorder.take(), ['+a@5 -b@5 to 5']);
  const single = watch('x', '', 0, { noDelete: true });
  put('x', 'a');
  t.strictSame(recorder.take().sort(), ['+a@7 to 7', '+x@6 to 7']);
  hub.cancel(single);
  put('x');
  await turns();
  t.strictSame(recorder.take(), []);
});

void t.test('a watch from a past revision catches up and continues without a gap', async (t) => {
  const { recorder, put, watch } = make();
  put('a', 'b', 'a');
  watch('a', '', 1);
  put('a');
  await turns();
  put('a');
  t.strictSame(recorder.take(), ['+a@2 +a@4 +a@5 to 5', '+a@6 to 6']);
});

void t.test('a watch from a future revision gets no older events (etcd issue 20221)', (t) => {
  const { recorder, hub, put, watch } = make();
  watch('a', '', 5);
  put('a', 'a');
  hub.catchUp();
  put('a', 'a');
  t.strictSame(recorder.take(), ['+a@5 to 5']);
  t.end();
});

void t.test(
  'a watch from a compacted revision is cancelled before its stream gets a progress notification',
  async (t) => {
    const { store, hub, recorder, outlet, put, watch } = make();
    put('a', 'a', 'a');
    store.compact(3);
    watch('a', '', 1);
    hub.requestProgress(outlet);
    await turns();
    t.strictSame(recorder.take(), ['compacted 3', 'progress 4']);
    t.end();
  },
);

void t.test('a watch may start at the compaction revision, but not before it', async (t) => {
  const { store, recorder, put, watch } = make();
  put('a', 'a', 'a');
  store.compact(3);
  watch('a', '', 2);
  watch('a', '', 3);
  await turns();
  t.strictSame(recorder.take(), ['compacted 3', '+a@3 +a@4 to 4']);
});

void t.test('a slow client catches up from the history, without delaying others', async (t) => {
  const { hub, recorder, put, watch } = make();
  const other = new Recorder();
  hub.watch(hub.open(other), watch('a', 'z').options);
  recorder.full = true;
  put('a');
  put('b');
  put('c', 'd');
  t.strictSame(recorder.take(), ['+a@2 to 2']);
  t.equal(other.take().length, 3);
  t.equal(hub.laggingCount, 1);
  recorder.drain();
  await turns();
  t.strictSame(recorder.take(), ['+b@3 +c@4 +d@5 to 5']);
  t.equal(hub.laggingCount, 0);
  put('e');
  t.strictSame(recorder.take(), ['+e@6 to 6']);
});

void t.test('a progress notification follows all events up to its revision (etcd issue 15220)', async (t) => {
  const { hub, recorder, outlet, put, watch } = make();
  put('a', 'a');
  watch('a', '', 1);
  hub.requestProgress(outlet);
  t.strictSame(recorder.take(), [], 'not before the watcher has caught up');
  await turns();
  t.strictSame(recorder.take(), ['+a@2 +a@3 to 3', 'progress 3']);
  hub.requestProgress(outlet);
  t.strictSame(recorder.take(), ['progress 3']);
  recorder.full = true;
  put('a');
  hub.requestProgress(outlet);
  t.strictSame(recorder.take(), ['+a@4 to 4'], 'no progress while the transport is full');
  recorder.drain();
  await turns();
  t.strictSame(recorder.take(), ['progress 4']);
});

void t.test('thousands of watchers that lag at the same revision share one read of the history', async (t) => {
  const { store, hub, recorder, put, watch } = make();
  put(...Array.from({ length: 3000 }, (_, i) => `k${i % 1000}`));
  let looks = 0;
  const changesAt = store.changesAt.bind(store);
  store.changesAt = (...args) => {
    looks++;
    return changesAt(...args);
  };
  for (let i = 0; i < 1000; i++) watch(`k${i}`, '', 2);
  for (let i = 0; i < 1000; i++) watch(`k${i}`, `k${i}0`, 2);
  await turns();
  t.equal(hub.laggingCount, 0);
  t.equal(recorder.take().flatMap((line) => line.split('@').slice(1)).length, 6000);
  t.ok(looks <= 2 * 3000, `${looks} commits were read`);
});

void t.test('a lagging watcher does not delay other watchers on its stream', async (t) => {
  const { store, recorder, put, watch } = make();
  const value = new Uint8Array(300_000);
  for (let i = 0; i < 50; i++) store.put({ key: b('busy'), value });
  put('quiet');
  watch('busy', '', 2);
  watch('quiet', '', 2);
  recorder.full = true; // the client accepts one response at a time
  for (let i = 0; i < 3; i++) {
    await turns();
    recorder.drain();
    recorder.full = true;
  }
  t.ok(recorder.take().some((line) => line.startsWith('+quiet')));
});

void t.test('closing a stream removes all its watchers', (t) => {
  const { hub, recorder, outlet, put, watch } = make();
  watch('a');
  watch('a', 'z');
  hub.close(outlet);
  put('a');
  t.strictSame([recorder.take(), hub.watcherCount], [[], 0]);
  t.end();
});

void t.test('a watcher that is created after its stream has closed is not kept', async (t) => {
  const { hub, outlet, recorder, put, watch } = make();
  hub.close(outlet);
  watch('a');
  put('a');
  t.strictSame(recorder.take(), []);
});

void t.test('large commits that are applied together reach a watcher in separate responses', async (t) => {
  const { store, hub, recorder, put, watch } = make();
  watch('a');
  for (let i = 0; i < 3; i++) store.put({ key: b('a'), value: new Uint8Array(1_100_000) });
  hub.notify();
  await turns();
  put('a');
  t.strictSame(recorder.take(), ['+a@2 to 2', '+a@3 to 3', '+a@4 to 4', '+a@5 to 5']);
});

void t.test('watchers that lag at any revisions cost about two reads of the history', async (t) => {
  const { store, hub, recorder, put, watch } = make();
  const commits = 40_000;
  put(...Array.from({ length: commits }, () => 'other'), 'k');
  let reads = 0;
  const changesAt = store.changesAt.bind(store);
  store.changesAt = (...args) => {
    reads++;
    return changesAt(...args);
  };
  for (let seed = 1; seed <= 2; seed++) {
    reads = 0;
    const random = seededRandom(seed);
    const recent = watch('k', '', commits);
    for (let i = 0; i < 200; i++) watch('k', '', 2 + random.below(commits));
    await nextTurn();
    await nextTurn();
    t.ok(recent.synced, 'a watcher does not wait for older ones that came after it');
    while (hub.laggingCount > 0) await nextTurn();
    t.equal(recorder.take().length, 201);
    t.ok(reads <= 2.2 * commits, `seed ${seed}: ${reads} commits were read`);
  }
});

void t.test('on a slow stream, the watcher that lags most does not get every turn', async (t) => {
  const { store, recorder, put, watch } = make();
  const value = new Uint8Array(300_000);
  for (let i = 0; i < 50; i++) store.put({ key: b('busy'), value });
  put(...Array.from({ length: 3000 }, () => 'other'), 'quiet');
  watch('busy', '', 2);
  watch('quiet', '', store.revision);
  for (let i = 0; i < 4; i++) {
    recorder.full = true;
    await turns();
    recorder.drain();
  }
  t.ok(recorder.take().some((line) => line.startsWith('+quiet')));
});

void t.test('a revision with many changes is read in slices, and only the last one ends the response', async (t) => {
  const { store, hub, recorder, outlet, put, watch } = make();
  const keys = Array.from({ length: 12_000 }, (_, i) => `k${10_000 + i}`);
  put(...keys);
  const revision = store.revision + 1;
  const calls = new Map<Watcher, string[]>();
  recorder.deliver = (watcher, events, upTo, continues) => {
    calls.getOrInsert(watcher, []).push(`${events.length} to ${upTo}${continues ? '…' : ''}`);
    return true;
  };
  const synced = watch('k', 'l');
  const first = watch(keys[0]!);
  const other = watch('z');
  const older = watch('k', 'l', revision - 1);
  store.deleteRange({ key: b('k'), rangeEnd: b('l') });
  put('z');
  hub.requestProgress(outlet);
  await nextTurn();
  const late = watch('k', 'l', revision);
  while (hub.laggingCount > 0) await nextTurn();
  const slices = [`5000 to ${revision}…`, `5000 to ${revision}…`, `2000 to ${revision}`];
  t.strictSame([calls.get(synced), calls.get(late)], [slices, slices]);
  t.strictSame(calls.get(older), [`1 to ${revision - 1}`, ...slices]);
  t.strictSame(calls.get(first), [`1 to ${revision}…`, `0 to ${revision}`]);
  t.strictSame(calls.get(other), [`1 to ${revision + 1}`]);
  t.strictSame(recorder.take(), [`progress ${revision + 1}`]);
});
