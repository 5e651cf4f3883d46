import { systemClock } from '../../base/clock.ts';
import type { InputOf, TopicName, ValueOf } from '../model/messages.ts';
import { Bell } from './bell.ts';
import type { Handler } from './exchange.ts';
import type { ClusterRecord } from '../../diagnosis/record/cluster-record.ts';

const quietMsMin = 300;
/** Reading takes at most a part of the time. */
const quietFactor = 10;
/** On a busy machine, a look takes long without much work. */
const quietMsMax = 3000;

export interface View<T extends TopicName> {
  readonly read: (request: InputOf<T>) => ValueOf<T> | Promise<ValueOf<T>>;
  /** the part whose change the page must know; by default all */
  readonly essence?: (value: ValueOf<T>) => unknown;
  /** reads again after this time, because some things change without the record */
  readonly againMs: number;
}

/** Sends what `read` returns, and again when the record or the page's request has changed it. */
export const sendChanges =
  <T extends TopicName>(record: ClusterRecord, { read, essence = (all) => all, againMs }: View<T>): Handler<T> =>
  async (first, { signal, send, onMore }) => {
    const bell = new Bell();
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
        const text = JSON.stringify(essence(value));
        if (text !== sent) await send(value);
        sent = text;
        const tookMs = systemClock.monotonicMs() - began;
        await new Bell().wait(Math.min(quietMsMax, Math.max(quietMsMin, quietFactor * tookMs)));
        await bell.wait(againMs);
      }
    } finally {
      stop();
    }
  };
