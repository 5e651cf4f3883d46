import { sleep, systemClock, type Clock } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import type { AuditSink } from './audit-record.ts';

export interface BatchSettings {
  /** the maximum number of buffered events; further ones are lost */
  readonly bufferMax: number;
  readonly batchMax: number;
  /** after this time, an incomplete batch is sent */
  readonly waitMs: number;
  /** the rate limit in batches per second, or 0 for none. `burst` is the number of batches that may go out at once */
  readonly perSecond: number;
  readonly burst: number;
}

export interface BatchingSinkOptions extends BatchSettings {
  /** rejects if the events were not delivered; the sink then retries, up to `attemptsMax` attempts */
  readonly send: (events: readonly string[]) => Promise<void>;
  readonly log: Log;
  readonly retryMs: number;
  readonly clock?: Clock;
}

const attemptsMax = 5;
/** The maximum total length of buffered events. With request and response bodies, one event can have megabytes. */
const bufferCharsMax = 128 * 1024 * 1024;

/** Collects events and sends them in batches. API requests do not wait for the delivery. */
export class BatchingSink implements AuditSink {
  readonly #options: BatchingSinkOptions;
  readonly #clock: Clock;
  readonly #buffer: string[] = [];
  #bufferChars = 0;
  readonly #stop = new AbortController();
  #tokens: number;
  #filledMs: number;
  #cancelWait: (() => void) | undefined;
  #sending: Promise<void> | undefined;
  #lost = 0;

  constructor(options: BatchingSinkOptions) {
    this.#options = options;
    this.#clock = options.clock ?? systemClock;
    this.#tokens = options.burst;
    this.#filledMs = this.#clock.monotonicMs();
  }

  write(event: string): boolean {
    const { bufferMax, batchMax, waitMs, log } = this.#options;
    if (this.#buffer.length >= bufferMax || this.#bufferChars + event.length > bufferCharsMax) {
      if (this.#lost++ % 1_000 === 0)
        log.error({ lost: this.#lost }, 'dropping audit events, because the buffer is full');
      return true; // the request continues, even if its event is lost
    }
    this.#buffer.push(event);
    this.#bufferChars += event.length;
    if (this.#buffer.length >= batchMax || this.#bufferChars > bufferCharsMax / 8) this.#begin();
    else this.#cancelWait ??= this.#clock.after(waitMs, () => this.#begin());
    return true;
  }

  #begin(): void {
    this.#cancelWait?.();
    this.#cancelWait = undefined;
    this.#sending ??= this.#sendAll().finally(() => {
      this.#sending = undefined;
    });
  }

  async #sendAll(): Promise<void> {
    while (this.#buffer.length > 0) {
      await this.#takeToken();
      await this.#deliver(this.#take(this.#options.batchMax));
    }
  }

  #take(count: number): string[] {
    const events = this.#buffer.splice(0, count);
    for (const event of events) this.#bufferChars -= event.length;
    return events;
  }

  async #deliver(batch: readonly string[]): Promise<void> {
    const { send, retryMs, log } = this.#options;
    for (let attempt = 1; ; attempt++) {
      try {
        await send(batch);
        return;
      } catch (error) {
        if (attempt >= attemptsMax || this.#stop.signal.aborted) {
          // During shutdown, drop the remaining batches too, because each could take a whole timeout to fail.
          const rest = this.#stop.signal.aborted ? this.#take(Infinity) : [];
          log.error(
            { events: batch.length + rest.length, err: error },
            'dropped audit events that could not be delivered',
          );
          return;
        }
        await sleep(retryMs * attempt, this.#clock, this.#stop.signal).catch(() => {});
      }
    }
  }

  async #takeToken(): Promise<void> {
    const { perSecond, burst } = this.#options;
    if (perSecond <= 0 || this.#stop.signal.aborted) return;
    const now = this.#clock.monotonicMs();
    this.#tokens = Math.min(burst, this.#tokens + ((now - this.#filledMs) / 1000) * perSecond);
    this.#filledMs = now;
    if (this.#tokens < 1) {
      await sleep(((1 - this.#tokens) / perSecond) * 1000, this.#clock, this.#stop.signal).catch(() => {});
      this.#tokens = 1;
      this.#filledMs = this.#clock.monotonicMs();
    }
    this.#tokens--;
  }

  /** Sends the buffered events. If a batch fails, the rest are dropped. */
  async close(): Promise<void> {
    this.#stop.abort(new Error('the server is stopping'));
    this.#begin();
    await this.#sending;
  }
}
