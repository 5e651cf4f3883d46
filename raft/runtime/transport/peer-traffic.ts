import type { Clock } from '../../../base/clock.ts';
import { DurationHistogram } from '../../../base/metrics/duration-histogram.ts';
import type { Message } from '../../core/types.ts';

/** A heartbeat that gets no response within this time counts as lost. */
const answerMsMax = 10_000;

/** Counts the Raft messages between this member and one peer, for metrics. */
export class PeerTraffic {
  sentBytes = 0;
  receivedBytes = 0;
  /** messages that were dropped, because there was no connection or no room in the queue */
  failures = 0;
  /** heartbeat round-trip times, recorded only by a leader. It times one heartbeat at a time */
  readonly roundTrips = new DurationHistogram();
  readonly #clock: Clock;
  #heartbeat: Message | undefined;
  #heartbeatMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  sent(message: Message): void {
    if (message.type !== 'heartbeat') return;
    const nowMs = this.#clock.monotonicMs();
    if (this.#heartbeat !== undefined && nowMs - this.#heartbeatMs < answerMsMax) return;
    this.#heartbeat = message;
    this.#heartbeatMs = nowMs;
  }

  received(bytes: number, messages: readonly Message[]): void {
    this.receivedBytes += bytes;
    const asked = this.#heartbeat;
    if (asked === undefined) return;
    const answers = ({ type, index, context }: Message): boolean =>
      type === 'heartbeat-resp' && index === asked.index && context === asked.context;
    if (!messages.some(answers)) return;
    this.roundTrips.observe(this.#clock.monotonicMs() - this.#heartbeatMs);
    this.#heartbeat = undefined;
  }
}
