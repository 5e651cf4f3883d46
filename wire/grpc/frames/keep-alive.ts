import { systemClock } from '../../../base/clock.ts';
import type { ConnectionLimits } from '../server.ts';

interface Pinged {
  /** when the peer last sent anything, by the monotonic clock */
  readonly heardAtMs: number;
  ping(): void;
}

export interface KeepAliveLimits {
  /** the peer is pinged after it has been silent for this long; 0 for never */
  readonly silenceMs: number;
  /** how long to wait for the response to a ping; 0 for no limit */
  readonly answerMs: number;
}

/** The defaults are those of etcd's --grpc-keepalive-interval and -timeout. */
export const keepAliveLimitsOf = (limits: ConnectionLimits = {}): KeepAliveLimits => ({
  silenceMs: limits.keepAliveMs ?? 2 * 60 * 60 * 1000,
  answerMs: limits.keepAliveAnswerMs ?? 20_000,
});

/** Checks whether a silent peer is still alive. */
export class KeepAlive {
  readonly #connection: Pinged;
  readonly #limits: KeepAliveLimits;
  readonly #onLost: () => void;
  #pingedAtMs = -Infinity;

  constructor(connection: Pinged, limits: KeepAliveLimits, onLost: () => void) {
    this.#connection = connection;
    this.#limits = limits;
    this.#onLost = onLost;
  }

  get #waits(): boolean {
    return this.#connection.heardAtMs < this.#pingedAtMs;
  }

  /** Call it regularly. It pings the peer, or calls `onLost` if a response is overdue. */
  look(nowMs: number): void {
    const { silenceMs, answerMs } = this.#limits;
    if (!this.#waits) {
      if (silenceMs === 0 || nowMs - this.#connection.heardAtMs < silenceMs) return;
      this.#pingedAtMs = nowMs;
      this.#connection.ping();
    } else if (answerMs > 0 && nowMs - this.#pingedAtMs > answerMs) {
      // check again after pending input is read, because the response may have arrived while this process was stalled
      systemClock.soon(() => {
        if (this.#waits) this.#onLost();
      });
    }
  }
}
