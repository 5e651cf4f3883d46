import { systemClock, sleep } from '../../base/clock.ts';
import type { InputOf, TopicName, ValueOf } from '../model/messages.ts';
import { WakeSignal } from './wake-signal.ts';
import type { Handler } from './exchange.ts';
import type { ClusterRecord } from '../../diagnosis/record/cluster-record.ts';

const quietMsMin = 300;
/** To limit CPU use, we pause after each call of `read` for this many times the call's duration. */
const quietFactor = 10;
/** Caps the pause. On a busy machine even a cheap read is slow, and would otherwise cause a long pause. */
const quietMsMax = 3000;

export interface View<T extends TopicName> {
  readonly read: (request: InputOf<T>) => ValueOf<T> | Promise<ValueOf<T>>;
  /** the polling interval, for values that can change even if the cached cluster state (`ClusterRecord`) does not */
  readonly againMs: number;
}

/**
 * Calls `read` whenever the cached cluster state or the browser's request changes. Sends the result if it has changed.
 */
export const sendChanges =
  <T extends TopicName>(record: ClusterRecord, { read, againMs }: View<T>): Handler<T> =>
  async (first, { signal, send, onMore }) => {
    const bell = new WakeSignal();
    let request = first;
    onMore((next) => {
      request = next;
      bell.ring();
    });
    const stop = record.listen(() => bell.ring());
    signal.addEventListener('abort', () => bell.ring());
    let sent = '';
    try {
      while (!signal.aborted) {
        const began = systemClock.monotonicMs();
        const value = await read(request);
        const text = JSON.stringify(value);
        if (text !== sent) await send(value);
        sent = text;
        const tookMs = systemClock.monotonicMs() - began;
        await sleep(Math.min(quietMsMax, Math.max(quietMsMin, quietFactor * tookMs)));
        await bell.wait(againMs);
      }
    } finally {
      stop();
    }
  };
