import type { NodeId } from '../../core/types.ts';
import type { LeadershipHost } from './leadership-host.ts';

type ApplyWatchHost = Pick<LeadershipHost, 'raw' | 'clock' | 'options' | 'applying'>;

/**
 * A leader transfers leadership after its state machine has been stuck for this many election timeouts. This is longer
 * than the delays that a full write buffer causes under load.
 */
const stuckElections = 5;

/**
 * If a leader's state machine is stuck, for example on a hung disk, the leader still sends
 * heartbeats. So no other leader is elected, and all proposals wait. This class hands over leadership after
 * `stuckElections` election timeouts.
 */
export class ApplyWatch {
  readonly #host: ApplyWatchHost;
  readonly #handOver: (to: NodeId, reason: string) => void;
  #applied = 0;
  /** when the state machine last made progress or was idle, or when we last tried to hand over */
  #sinceMs = 0;

  constructor(host: ApplyWatchHost, handOver: (to: NodeId, reason: string) => void) {
    this.#host = host;
    this.#handOver = handOver;
  }

  onTick(): void {
    const { raw, clock, options, applying } = this.#host;
    const { applied, isHeldUp } = applying();
    const nowMs = clock.monotonicMs();
    const stuckMs = nowMs - this.#sinceMs;
    if (isHeldUp && applied === this.#applied && stuckMs < stuckElections * options.electionMs) return;
    this.#sinceMs = nowMs;
    const isStuck = isHeldUp && applied === this.#applied;
    this.#applied = applied;
    const to = isStuck ? raw.bestSuccessor() : '';
    if (to !== '') this.#handOver(to, `the state machine has applied no entry for ${Math.round(stuckMs)} ms`);
  }
}
