import type { MemberPlatform } from '../../store/etcd/member/member-platform.ts';
import { StoreStateMachine } from '../../store/etcd/state-machine/store-state-machine.ts';
import type { Commit, StoreEvent } from '../../store/mvcc/types.ts';
import type { MvccStore } from '../../store/mvcc/mvcc-store.ts';
import type {
  Event,
  History,
  LockTaken,
  MemberState,
  Operation,
  Outcome,
  Request,
  RevisionRecord,
  Time,
  Watch,
  WatchRequest,
  WatchResponse,
} from '../../check/history.ts';
import { eventOf, type WireEvent } from '../../check/wire.ts';

type Open<T> = { -readonly [K in keyof T]: T[K] };
export type OpenWatch = Open<Omit<Watch, 'responses'>> & { responses: WatchResponse[] };

/**
 * A history's times are microseconds of virtual time.
 * If two events fall in the same microsecond, the later event is moved to the next microsecond.
 */
export const timeUnitsPerSecond = 1_000_000;

/** Two members applied different events for the same revision. */
export class DivergenceError extends Error {
  override name = 'DivergenceError';
}

/** Records the clients' observations and the events that members applied. */
export class Recorder {
  readonly operations: Operation[] = [];
  readonly watches: OpenWatch[] = [];
  readonly locks: LockTaken[] = [];
  readonly revisions: RevisionRecord[] = [];
  readonly #nowUs: () => number;
  readonly #onDivergence: (place: number, error: Error) => void;
  /** the hash of each revision's events, by revision */
  readonly #hashes: number[] = [];
  #last: Time = 0;
  #ids = 0;

  constructor(nowUs: () => number, onDivergence: (place: number, error: Error) => void) {
    this.#nowUs = nowUs;
    this.#onDivergence = onDivergence;
  }

  /** Returns a timestamp that is greater than all earlier ones. */
  time(): Time {
    this.#last = Math.max(this.#last + 1, Math.floor(this.#nowUs()));
    return this.#last;
  }

  begin(client: number, member: string, session: number, request: Request): (outcome: Outcome) => void {
    const call = this.time();
    const id = ++this.#ids;
    // operations are recorded in the order of their calls; the outcome stays 'unknown' unless a response arrives
    const place = this.operations.length;
    const note = (outcome: Outcome): void => {
      const end = outcome.status === 'unknown' ? undefined : this.time();
      this.operations[place] = { id, client, member, session, call, return: end, request, outcome };
    };
    note({ status: 'unknown', reason: 'not answered' });
    return note;
  }

  watch(client: number, member: string, request: WatchRequest, resumes: number | undefined): OpenWatch {
    const watch: OpenWatch = {
      id: ++this.#ids,
      client,
      member,
      request,
      opened: this.time(),
      responses: [],
      ...(resumes !== undefined && { resumes }),
    };
    this.watches.push(watch);
    return watch;
  }

  /** Wraps `platform` to record the events that the member's state machine applies. Call it at each member start. */
  tap(platform: MemberPlatform, place: number): MemberPlatform {
    return {
      ...platform,
      openRaft: (options) => {
        const { stateMachine } = options;
        if (stateMachine instanceof StoreStateMachine) this.#tapStateMachine(stateMachine, place);
        return platform.openRaft(options);
      },
    };
  }

  history(members: readonly MemberState[], clockRateMax: number, faultsEndedAt: Time): History {
    return {
      unitsPerSecond: timeUnitsPerSecond / clockRateMax,
      operations: this.operations,
      watches: this.watches,
      locks: this.locks,
      revisions: this.revisions,
      members,
      faultsEndedAt,
      endedAt: this.time(),
    };
  }

  get lastRevision(): number {
    return this.revisions.at(-1)?.revision ?? 1;
  }

  #tapStateMachine(stateMachine: StoreStateMachine, place: number): void {
    const apply = stateMachine.apply.bind(stateMachine);
    let store: MvccStore | undefined;
    stateMachine.apply = (entries) => {
      const { mvcc } = stateMachine.state;
      // restoring a snapshot replaces the MvccStore, so hook the new one
      if (mvcc !== store) {
        store = mvcc;
        onRevision(mvcc, (leaseEnd) => this.#applied(place, mvcc.revision, mvcc.commitAt(mvcc.revision), leaseEnd));
      }
      return apply(entries);
    };
  }

  #applied(place: number, revision: number, commit: Commit | undefined, leaseEnd: bigint | undefined): void {
    if (commit === undefined) return;
    const hash = hashOf(commit.events);
    const known = this.#hashes[revision];
    if (known === undefined) {
      if (revision !== this.lastRevision + 1) {
        const text = `revision ${revision} is applied before any member has applied revision ${this.lastRevision + 1}`;
        this.#onDivergence(place, new DivergenceError(text));
        return;
      }
      this.#hashes[revision] = hash;
      this.revisions.push({
        revision,
        events: commit.events.map((event): Event => eventOf(event as WireEvent)),
        time: this.time(),
        ...(leaseEnd !== undefined && { leaseEnd: String(leaseEnd) }),
      });
    } else if (known !== hash) {
      this.#onDivergence(place, new DivergenceError(`revision ${revision} has different events on two members`));
    }
  }
}

function hashOf(events: readonly StoreEvent[]): number {
  let hash = events.length;
  for (const { type, kv } of events) hash = (Math.imul(hash, 31) + kv.hash + type) | 0;
  return hash;
}

/** Hooks the store's writes. Calls `listener` after each new revision, with the lease if a revocation created it. */
function onRevision(store: MvccStore, listener: (leaseEnd: bigint | undefined) => void): void {
  let leaseEnd: bigint | undefined;
  for (const name of ['put', 'deleteRange', 'txn', 'leaseRevoke', 'writeStep'] as const) {
    const write = store[name].bind(store) as (...args: unknown[]) => never;
    store[name] = (...args: unknown[]) => {
      if (name !== 'writeStep') leaseEnd = name === 'leaseRevoke' ? (args[0] as bigint) : undefined;
      const before = store.revision;
      const result = write(...args);
      if (store.revision > before) listener(leaseEnd);
      return result;
    };
  }
}
