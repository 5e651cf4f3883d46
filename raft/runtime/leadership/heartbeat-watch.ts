import type { Clock } from '../../../base/clock.ts';
import type { Log } from '../../../base/log.ts';
import type { Message, NodeId, Term } from '../../core/types.ts';
import { idleHeartbeatMs } from '../ticker.ts';

/** We log a warning after this many missed heartbeats in a row. */
const lateHeartbeats = 4;
/** An idle leader sends heartbeats less often. Gaps up to this multiple of the idle interval cause no warning. */
const restingShareMax = 1.5;

/** Measures the gaps between the heartbeats that a follower receives. Long gaps help explain unexpected elections. */
export class HeartbeatWatch {
  readonly #clock: Clock;
  readonly #log: Log;
  readonly #lateMs: number;
  #from: { leader: NodeId; term: Term; atMs: number } | undefined;
  #gapMaxMs = 0;

  constructor(clock: Clock, log: Log, { heartbeatMs, electionMs }: { heartbeatMs: number; electionMs: number }) {
    this.#clock = clock;
    this.#log = log;
    this.#lateMs = Math.max((lateHeartbeats + 1) * heartbeatMs, restingShareMax * (idleHeartbeatMs(electionMs) ?? 0));
  }

  /** the longest gap between two heartbeats of the same leader since this member started */
  get gapMaxMs(): number {
    return this.#gapMaxMs;
  }

  onMessages(messages: readonly Message[]): void {
    for (const { type, from, term } of messages) if (type === 'heartbeat') this.#onHeartbeat(from, term);
  }

  #onHeartbeat(leader: NodeId, term: Term): void {
    const before = this.#from;
    if (before !== undefined && term < before.term) return;
    const atMs = this.#clock.monotonicMs();
    this.#from = { leader, term, atMs };
    if (before?.term !== term) return;
    const gapMs = atMs - before.atMs;
    this.#gapMaxMs = Math.max(this.#gapMaxMs, gapMs);
    if (gapMs <= this.#lateMs) return;
    this.#log.warn({ leader, term, gapMs: Math.round(gapMs) }, 'heartbeat is late');
  }
}
