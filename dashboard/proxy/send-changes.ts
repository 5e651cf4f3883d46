import { systemClock, sleep } from '../../base/clock.ts';
import type { InputOf, TopicName, ValueOf } from '../model/messages.ts';
import { WakeSignal } from './wake-signal.ts';
import { type Exchange, type Handler } from './exchange.ts';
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
 * Calls `read` at once, and again whenever `record` changes, `bell` rings or `againMs` has passed. Sends the result,
 * unless it is undefined or the same as the last one.
 */
export async function sendWhenChanged<T extends TopicName>(
  { signal, send }: Pick<Exchange<T>, 'signal' | 'send'>,
  record: ClusterRecord,
  bell: WakeSignal,
  read: () => ValueOf<T> | undefined | Promise<ValueOf<T>>,
  againMs?: number,
): Promise<void> {
  const stop = record.listen(() => bell.ring());
  signal.addEventListener('abort', () => bell.ring());
  let sent = '';
  try {
    for (; !signal.aborted; await bell.wait(againMs)) {
      const began = systemClock.monotonicMs();
      const value = await read();
      if (value === undefined) continue;
      const text = JSON.stringify(value);
      if (text !== sent) await send(value);
      sent = text;
      const tookMs = systemClock.monotonicMs() - began;
      await sleep(Math.min(quietMsMax, Math.max(quietMsMin, quietFactor * tookMs)));
    }
  } finally {
    stop();
  }
}

/** Returns a handler that sends the result of `read` again whenever `record` or the browser's request changes it. */
export const sendChanges =
  <T extends TopicName>(record: ClusterRecord, { read, againMs }: View<T>): Handler<T> =>
  (first, exchange) => {
    const bell = new WakeSignal();
    let request = first;
    exchange.onMore((next) => {
      request = next;
      bell.ring();
    });
    return sendWhenChanged(exchange, record, bell, () => read(request), againMs);
  };
