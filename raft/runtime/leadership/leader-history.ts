import type { Clock } from '../../../base/clock.ts';
import type { Log } from '../../../base/log.ts';
import type { LeaderChange, NodeId } from '../../core/types.ts';
import type { LeaderRecord } from '../types.ts';

const recentMax = 16;

/** The kinds of reasons for a leader change. A reason has the form `<kind>: <details>`; metrics use only the kind. */
const kinds: ReadonlySet<string> = new Set([
  'start of the group',
  'the only member',
  'election timeout',
  'peer connection closed',
  'leadership transfer',
  'leader forgotten on request',
  'quorum lost',
  'entries reach no majority',
  'higher term',
  'election lost',
  'leader removed from the configuration',
  'leader became a learner',
  'heard from the leader',
]);

/** The reason without its details; 'other' for an unknown reason from a peer of another version. */
export function kindOfReason(reason: string): string {
  const [kind = ''] = reason.split(':');
  return kinds.has(kind) ? kind : 'other';
}

/**
 * Records each change of leader: its reason and time, and how long there was no leader. Also logs each change, with the
 * details that the caller passes.
 */
export class LeaderHistory {
  readonly #id: NodeId;
  readonly #clock: Clock;
  readonly #log: Log;
  /** Each kind starts at 0, because Prometheus sees no increase in a series that first appears at 1. */
  readonly #byReason = new Map([...kinds, 'other'].map((kind) => [kind, 0]));
  #count = 0;
  #recent: LeaderRecord[] = [];
  #lostAtMs: number;

  constructor(id: NodeId, clock: Clock, log: Log) {
    this.#id = id;
    this.#clock = clock;
    this.#log = log;
    this.#lostAtMs = clock.monotonicMs();
  }

  /** the number of leaders seen since the start */
  get count(): number {
    return this.#count;
  }

  get last(): LeaderRecord | undefined {
    return this.#recent.at(-1);
  }

  /** oldest first */
  get recent(): readonly LeaderRecord[] {
    return this.#recent;
  }

  /** how often this member became the leader, by the kind of reason. The sum over members counts each change once */
  get byReason(): ReadonlyMap<string, number> {
    return this.#byReason;
  }

  /** the time on the monotonic clock at which the last leader was lost */
  get lostAtMs(): number {
    return this.#lostAtMs;
  }

  record(changes: readonly LeaderChange[], circumstances: object): void {
    for (const { term, leader, reason } of changes) {
      const nowMs = this.#clock.monotonicMs();
      const hadLeader = this.last !== undefined && this.last.leader !== '';
      if (hadLeader) this.#lostAtMs = nowMs;
      const withoutLeaderMs = leader === '' ? 0 : Math.round(nowMs - this.#lostAtMs);
      // Count only new leaders, so that losing one leader and electing the next is a single change.
      if (leader !== '') this.#count++;
      if (leader === this.#id) this.#won(reason);
      this.#recent = [...this.#recent, { reason, atMs: this.#clock.nowMs(), term, leader, withoutLeaderMs }];
      if (this.#recent.length > recentMax) this.#recent.shift();
      const fields = { term, leader, reason, withoutLeaderMs, ...circumstances };
      this.#log.info(fields, leader === '' ? 'no leader now' : `member ${leader} leads term ${term}`);
    }
  }

  #won(reason: string): void {
    const kind = kindOfReason(reason);
    this.#byReason.set(kind, (this.#byReason.get(kind) ?? 0) + 1);
  }
}
