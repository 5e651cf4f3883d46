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

/** Closes connections that flood the server with useless frames. */
export class FloodGuard {
  readonly #nowMs: () => number;
  #since = 0;
  /** Streams from this id on are new until `#newUntilMs`. This saves a timestamp on each stream. */
  #firstNewId = 0;
  #newUntilMs = -Infinity;
  readonly #counts: Record<FloodKind, number> = { ping: 0, settings: 0, reset: 0, empty: 0 };

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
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

  count(kind: FloodKind): void {
    if (++this.#counts[kind] <= perSecondMax[kind]) return;
    const nowMs = this.#nowMs();
    if (nowMs - this.#since < windowMs) {
      throw new ConnectionError(
        errorCode.enhanceYourCalm,
        `more than ${perSecondMax[kind]} ${kind} frames in a second`,
      );
    }
    this.#since = nowMs;
    for (const each of Object.keys(this.#counts) as FloodKind[]) this.#counts[each] = 0;
  }
}
