import { ConnectionError, errorCode } from './frame.ts';

const windowMs = 1000;

/** Frames that are cheap to send but expensive to handle, with their limits per second. */
const perSecondMax = {
  /** each PING and SETTINGS frame needs an acknowledgement */
  ping: 1000,
  settings: 200,
  /** streams that the client opens and at once resets, before any response (Rapid Reset, CVE-2023-44487) */
  reset: 1000,
  /** frames without content: empty DATA, PRIORITY, unknown types */
  empty: 20_000,
} as const;
export type FloodKind = keyof typeof perSecondMax;
/** A client may send the frames of this many seconds at once. */
const burstSeconds = 2;
/**
 * A client may also reset as many streams at once as it may have open, up to this number, because calls time out
 * together during an election or a network stall.
 */
const resetBurstMax = 20_000;

/** Closes connections that flood the server with useless frames. */
export class FloodGuard {
  readonly #resetBurst: number;
  /** Streams from this id on are new until `#newUntilMs`. This saves a timestamp on each stream. */
  #firstNewId = 0;
  #newUntilMs = -Infinity;
  /** A leaky bucket for each kind: the time at which it is empty again. */
  readonly #emptyAtMs: Record<FloodKind, number> = { ping: 0, settings: 0, reset: 0, empty: 0 };

  constructor(concurrentStreamsMax: number) {
    this.#resetBurst = Math.min(concurrentStreamsMax, resetBurstMax);
  }

  opened(streamId: number, nowMs: number): void {
    if (nowMs < this.#newUntilMs) return;
    this.#firstNewId = streamId;
    this.#newUntilMs = nowMs + windowMs;
  }

  /** True if the stream was opened in the current second. Older streams are too few for a flood of resets. */
  isNew(streamId: number, nowMs: number): boolean {
    return streamId >= this.#firstNewId && nowMs < this.#newUntilMs;
  }

  count(kind: FloodKind, nowMs: number): void {
    const rate = perSecondMax[kind];
    const frameMs = windowMs / rate;
    const burst = Math.max(burstSeconds * rate, kind === 'reset' ? this.#resetBurst : 0);
    this.#emptyAtMs[kind] = Math.max(this.#emptyAtMs[kind], nowMs) + frameMs;
    if (this.#emptyAtMs[kind] - nowMs > burst * frameMs) {
      throw new ConnectionError(errorCode.enhanceYourCalm, `more than ${rate} ${kind} frames in a second`);
    }
  }
}
