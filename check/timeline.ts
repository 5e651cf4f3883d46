import { partitionPoint } from '../base/partition-point.ts';
import { describeKv } from './describe.ts';
import { sameKv } from './difference.ts';
import { inRange, type View } from './evaluate.ts';
import type { Event, Key, Kv, RevisionRecord } from './history.ts';

/** The value that a key has from `revision` on. */
interface Stage {
  readonly revision: number;
  readonly kv: Kv | undefined;
}

const noEvents: readonly Event[] = [];

/**
 * The store's actual history, which checkers use as the reference: the events and the state of each revision.
 *
 *     revision   1        2         3           4
 *     events          put a=1   put b=1    delete a
 *     a          -        1         1           -        stages of a: 1 from revision 2, absent from revision 4
 */
export class Timeline {
  /** The revision of the empty store. */
  readonly first = 1;
  readonly #records: RevisionRecord[] = [];
  readonly #stages = new Map<Key, Stage[]>();
  readonly #keys: Key[] = [];

  get last(): number {
    return this.first + this.#records.length;
  }

  /** Appends the next revision, and returns its inconsistencies. */
  append(record: RevisionRecord): string[] {
    const problems: string[] = [];
    const { revision, events } = record;
    if (revision !== this.last + 1) return [`revision ${revision} comes after revision ${this.last}`];
    if (events.length === 0) problems.push(`revision ${revision} changes nothing`);
    this.#records.push(record);
    for (const event of events) {
      const problem = this.#impossible(event, revision);
      if (problem !== undefined) problems.push(`revision ${revision}: ${problem}`);
      this.#stagesOf(event.kv.key).push({ revision, kv: event.type === 'put' ? event.kv : undefined });
    }
    return problems;
  }

  record(revision: number): RevisionRecord | undefined {
    return this.#records[revision - this.first - 1];
  }

  events(revision: number): readonly Event[] {
    return this.record(revision)?.events ?? noEvents;
  }

  get(key: Key, revision: number): Kv | undefined {
    const stages = this.#stages.get(key);
    if (stages === undefined) return undefined;
    return stages[partitionPoint(stages, (stage) => stage.revision <= revision) - 1]?.kv;
  }

  list(key: Key, rangeEnd: Key | undefined, revision: number): readonly Kv[] {
    if (rangeEnd === undefined || rangeEnd === '') {
      const kv = this.get(key, revision);
      return kv === undefined ? [] : [kv];
    }
    const found: Kv[] = [];
    for (let i = this.#indexOf(key); i < this.#keys.length; i++) {
      if (!inRange(this.#keys[i]!, key, rangeEnd)) break;
      const kv = this.get(this.#keys[i]!, revision);
      if (kv !== undefined) found.push(kv);
    }
    return found;
  }

  /**
   * Returns the state at `revision`, as if every lease existed and nothing was compacted. The timeline records neither
   * leases nor compactions; other checks cover them.
   */
  view(revision: number): View {
    return {
      revision,
      compactRevision: -1,
      get: (key) => this.get(key, revision),
      list: (key, rangeEnd) => this.list(key, rangeEnd, revision),
      at: (earlier) => this.view(earlier),
      hasLease: () => true,
    };
  }

  #impossible({ type, kv, prevKv }: Event, revision: number): string | undefined {
    if (kv.modRevision !== revision) return `the event of ${kv.key} says revision ${kv.modRevision}`;
    const before = this.#stages.get(kv.key)?.at(-1)?.kv;
    if (type === 'delete') {
      if (before === undefined) return `deletes ${kv.key}, which does not exist`;
    } else {
      const should = {
        createRevision: before?.createRevision ?? revision,
        version: (before?.version ?? 0) + 1,
      };
      if (!sameKv({ ...kv, ...should }, kv)) return `is ${describeKv(kv)} after ${describeKv(before)}`;
    }
    if (prevKv === undefined || sameKv(prevKv, before)) return undefined;
    return `has the previous value ${describeKv(prevKv)} instead of ${describeKv(before)}`;
  }

  #indexOf(key: Key): number {
    return partitionPoint(this.#keys, (other) => other < key);
  }

  #stagesOf(key: Key): Stage[] {
    let stages = this.#stages.get(key);
    if (stages === undefined) {
      stages = [];
      this.#stages.set(key, stages);
      this.#keys.splice(this.#indexOf(key), 0, key);
    }
    return stages;
  }
}
