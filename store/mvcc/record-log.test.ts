import t from 'tap';
import { seededRandom } from '../../base/random.ts';
import { keyBytes, keyName } from './key-name.ts';
import { noPosition, RecordLog, type Position } from './record-log.ts';
import { RecordSegment } from './record-segment.ts';
import type { NewRecord } from './types.ts';

const pairs = { slotsMin: 2, slotsMax: 2, bytesMin: 256, bytesMax: 256 };

function record(modRevision: number, key: string, value: string, more: Partial<NewRecord> = {}): NewRecord {
  const fields = { createRevision: modRevision, version: 1, lease: 0n, sub: 0, ...more };
  return { key: keyBytes(key), value: keyBytes(value), modRevision, ...fields };
}
const shown = ({ key, value, modRevision, version }: NewRecord): string =>
  `${modRevision}${keyName(key)}${version === 0 ? '†' : ''}${keyName(value)}`;

void t.test('the example drawn in record-segment.ts behaves as described', (t) => {
  const segment = new RecordSegment(0, 4, 100);
  const third = { ...record(4, 'x', 'c'), createRevision: 2, version: 2, lease: 9n, sub: 3, hash: 1560485052 };
  segment.append(record(2, 'x', 'a'), -1, -1);
  segment.append(record(3, 'y', 'bb'), -1, -1);
  t.equal(segment.append(third, 0, 0), 2);
  t.equal(segment.usedBytes, 39);
  t.strictSame(
    [0, 1, 2].map((slot) => shown(segment.read(slot))),
    ['2xa', '3ybb', '4xc'],
  );
  t.strictSame(segment.read(2), third);
  t.strictSame(
    [0, 1, 2].map((slot) => [segment.first(slot), segment.previous(slot)]),
    [
      [0, -1],
      [1, -1],
      [0, 0],
    ],
  );
  t.ok(segment.compareKey(0, 'y') < 0 && segment.compareKey(2, 'x') === 0 && segment.compareKey(2, '') > 0);
  t.strictSame([segment.lease(0), segment.lease(2)], [0n, 9n]);
  const before = segment.read(2);
  segment.seal();
  t.strictSame(
    [segment.read(2), segment.read(2).value.buffer.byteLength],
    [third, 39],
    'a sealed segment has no spare capacity',
  );
  t.strictSame(before, third, 'a record read before sealing stays valid');
  t.end();
});

/** A key and the positions of its records, oldest first. */
class Held {
  readonly positions: Position[] = [];
  readonly #log: RecordLog;
  readonly #key: string;
  constructor(log: RecordLog, key: string) {
    this.#log = log;
    this.#key = key;
  }
  put(modRevision: number, value = '', more: Partial<NewRecord> = {}): void {
    const previous = this.positions.at(-1) ?? noPosition;
    this.positions.push(this.#log.append(record(modRevision, this.#key, value, more), previous));
  }
  dropOldest(): void {
    const next = this.positions[1];
    if (next !== undefined) this.#log.forgetPrevious(next);
    this.#log.drop(this.positions.shift()!);
  }
  moved(from: Position, to: Position): void {
    const place = this.positions.indexOf(from);
    if (place < 0) throw new Error('a record was moved that this key does not hold');
    this.positions[place] = to;
    const next = this.positions[place + 1];
    if (next !== undefined) this.#log.setPrevious(next, to);
  }
  /** the positions found by following the log's links, oldest first */
  get chain(): Position[] {
    const chain: Position[] = [];
    for (let at = this.positions.at(-1) ?? noPosition; at !== noPosition; at = this.#log.previous(at)) chain.push(at);
    return chain.reverse();
  }
}

/** Builds the example from the comment in record-log.ts. */
function example(): { log: RecordLog; x: Held; y: Held } {
  const log = new RecordLog(pairs);
  const x = new Held(log, 'x');
  const y = new Held(log, 'y');
  x.put(2);
  y.put(3);
  x.put(4);
  y.put(5, '', { version: 0 });
  x.put(6);
  return { log, x, y };
}
function historyOf(log: RecordLog, from = 0): string {
  const found: string[] = [];
  log.visitFrom(from, (position) => found.push(shown(log.read(position))) > 0);
  return found.join(' ');
}
const layout = (log: RecordLog): string[] =>
  log.segments.map(({ count, live, settled }) => `${live}/${count}${settled ? ' settled' : ''}`);

void t.test(
  'the example of record-log.ts: empty segments are freed at once, and old ones keep their live records',
  (t) => {
    const { log, x, y } = example();
    t.strictSame([historyOf(log), layout(log)], ['2x 3y 4x 5y† 6x', ['2/2', '2/2', '1/1']]);
    for (const held of [x, y]) held.dropOldest();
    log.settleBefore(5);
    t.strictSame([historyOf(log, 5), layout(log)], ['5y† 6x', ['2/2', '1/1']]);
    const z = new Held(log, 'z');
    z.put(7);
    z.put(8);
    for (const held of [x, y, z]) held.dropOldest();
    log.settleBefore(8);
    t.strictSame([historyOf(log, 8), layout(log).sort()], ['8z', ['1/1', '1/2 settled']]);
    t.equal(shown(log.read(x.positions[0]!)), '6x');
    t.equal(log.repackPending, false, 'a segment with 50% live records needs no repacking');
    t.end();
  },
);

void t.test('repacking moves a live record out of a mostly dead segment, which frees the segment', (t) => {
  const log = new RecordLog({ slotsMin: 8, slotsMax: 8, bytesMin: 256, bytesMax: 256 });
  const old = new Held(log, 'a');
  const hot = new Held(log, 'b');
  old.put(2, 'v');
  for (let revision = 3; revision < 12; revision++) hot.put(revision);
  while (hot.positions.length > 1) hot.dropOldest();
  const before = log.read(old.positions[0]!);
  log.settleBefore(11);
  t.strictSame([layout(log), log.repackPending], [['1/8 settled', '1/2'], true]);
  t.equal(log.repack(0, old), 0);
  t.equal(log.repack(10, old), 1, 'the first record checked is the only live one');
  t.strictSame([layout(log).sort(), log.repackPending], [['1/1', '1/2'], false]);
  t.strictSame(
    [shown(log.read(old.positions[0]!)), shown(before)],
    ['2av', '2av'],
    'a record read before the move stays valid',
  );
  t.end();
});

void t.test('a record larger than a segment gets a segment of its own', (t) => {
  const log = new RecordLog(pairs);
  const large = 'v'.repeat(1000);
  const at = ['a', large, 'b'].map((value, i) => log.append(record(i + 2, 'k', value), noPosition));
  t.strictSame(
    at.map((position) => keyName(log.read(position).value)),
    ['a', large, 'b'],
  );
  t.strictSame(layout(log), ['1/1', '1/1', '1/1']);
  t.end();
});

/**
 * Applies random writes and compactions to a log with small segments. Plain lists of the same records serve as the
 * model.
 */
class LogModel {
  readonly log = new RecordLog({ slotsMin: 2, slotsMax: 16, bytesMin: 32, bytesMax: 256 });
  readonly #random;
  readonly #keys = new Map<string, Held>();
  /** the records of each key, oldest first */
  readonly #wanted = new Map<string, NewRecord[]>();
  #all: NewRecord[] = [];
  #revision = 1;
  #first = 2;

  constructor(seed: number) {
    this.#random = seededRandom(seed);
  }

  step(): void {
    const kind = this.#random.below(12);
    if (kind < 9) this.#append();
    else if (kind === 9) this.#compact();
    else this.log.repack(this.#random.below(20), this);
  }

  moved(from: Position, to: Position): void {
    this.#keys.get(this.log.name(from))!.moved(from, to);
  }

  /** describes how the log differs from the model; undefined if they match */
  fault(): string | undefined {
    const wanted = this.#all
      .filter(({ modRevision }) => modRevision >= this.#first)
      .map(shown)
      .join(' ');
    if (historyOf(this.log, this.#first) !== wanted) return 'the history differs';
    for (const [name, records] of this.#wanted) {
      const found = this.#keys.get(name)!.chain.map((position) => shown(this.log.read(position)));
      if (found.join() !== records.map(shown).join())
        return `${name} has ${found.join()}, not ${records.map(shown).join()}`;
    }
    return undefined;
  }

  /** Finishes repacking, and counts the records in settled (compacted) segments. At least 1/4 should be live. */
  settle(): { records: number; live: number } {
    while (this.log.repackPending) this.log.repack(7, this);
    const settled = this.log.segments.filter((segment) => segment.settled);
    const sum = (of: 'count' | 'live'): number => settled.reduce((all, segment) => all + segment[of], 0);
    return { records: sum('count'), live: sum('live') };
  }

  #append(): void {
    this.#revision++;
    for (let sub = 0; sub <= this.#random.below(3); sub++) {
      // most changes go to a few keys
      const name = `k${this.#random.below(this.#random.below(2) === 0 ? 3 : 60)}`;
      const value = 'v'.repeat(this.#random.below(20) === 0 ? 400 : this.#random.below(30));
      const added = record(this.#revision, name, value, { sub });
      this.#all.push(added);
      if (!this.#keys.has(name)) this.#keys.set(name, new Held(this.log, name));
      this.#keys.get(name)!.put(this.#revision, value, { sub });
      this.#wanted.set(name, [...(this.#wanted.get(name) ?? []), added]);
    }
  }

  #compact(): void {
    this.#first = Math.min(this.#revision, this.#first + this.#random.below(30));
    for (const [name, records] of this.#wanted) {
      while (records[1] !== undefined && records[1].modRevision <= this.#first) {
        records.shift();
        this.#keys.get(name)!.dropOldest();
      }
    }
    this.log.settleBefore(this.#first);
    this.#all = this.#all.filter(({ modRevision }) => modRevision >= this.#first);
  }
}

void t.test('history and keys are unchanged by compaction and repacking', (t) => {
  for (let seed = 1; seed <= 20; seed++) {
    const model = new LogModel(seed);
    for (let i = 0; i < 600; i++) {
      model.step();
      const fault = i % 7 === 0 ? model.fault() : undefined;
      if (fault !== undefined) t.fail(`seed ${seed}, step ${i}: ${fault}`);
    }
    const { records, live } = model.settle();
    t.ok(live > 0 && live * 4 >= records, `seed ${seed}: ${live} of ${records} settled records are live`);
    t.equal(model.fault(), undefined, `seed ${seed}`);
  }
  t.end();
});

void t.test('memory follows the live records, whatever the sizes of the compacted ones', (t) => {
  for (let seed = 1; seed <= 20; seed++) {
    const random = seededRandom(seed);
    const log = new RecordLog({ slotsMin: 16, slotsMax: 64, bytesMin: 1024, bytesMax: 16_384 });
    const keys = new Map<string, Held>();
    const large = 'v'.repeat(2 ** (8 + random.below(6)));
    for (let revision = 2; revision < 1000; revision++) {
      const name = random.below(2) === 0 ? 'rewritten' : `kept ${revision}`;
      const held = keys.getOrInsertComputed(name, () => new Held(log, name));
      held.put(revision, name === 'rewritten' ? large : 'small');
      if (held.positions.length > 1) held.dropOldest();
    }
    log.settleBefore(1000);
    log.repack(Infinity, { moved: (from, to) => keys.get(log.name(from))!.moved(from, to) });
    const liveBytes = [...keys.values()].reduce((sum, { positions }) => sum + log.message(positions[0]!).length, 0);
    const heldBytes = log.segments.reduce((sum, { usedBytes }) => sum + usedBytes, 0);
    t.ok(heldBytes <= 4 * liveBytes + 16_384, `seed ${seed}: ${heldBytes} bytes hold ${liveBytes}`);
  }
  t.end();
});

void t.test('the number of segments follows the size of the data, whatever the sizes of its records', (t) => {
  for (let seed = 1; seed <= 40; seed++) {
    const random = seededRandom(seed);
    const size = random.below(2 ** (seed % 17));
    const spread = seed % 3 === 0 ? size : 0;
    const log = new RecordLog();
    let bytes = 0;
    for (let i = 0; i < 300; i++) {
      const value = new Uint8Array(size + random.below(spread + 1));
      bytes += log.message(log.append({ ...record(i + 2, 'k', ''), value }, noPosition)).length;
    }
    t.ok(log.segments.length <= 12 + (2 * bytes) / 2 ** 20, `seed ${seed}: ${log.segments.length} segments`);
  }
  t.end();
});
