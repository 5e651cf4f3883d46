import type { InputOf, TopicName, ValueOf } from '../model/messages.ts';

/** A handler's view of one request from the browser page, and of the stream of values sent in response. */
export interface Exchange<T extends TopicName> {
  /** aborts when the page ends the exchange or goes away */
  readonly signal: AbortSignal;
  /** Resolves when the connection has room for more, so awaiting it applies backpressure when the page reads slowly. */
  readonly send: (value: ValueOf<T>) => Promise<void>;
  /** calls `listener` with each new input of the page; replaces an earlier listener */
  readonly onMore: (listener: (input: InputOf<T>) => void) => void;
}

/** Sends values to the page, and must stop when the signal aborts. The exchange ends when the handler resolves. */
export type Handler<T extends TopicName> = (input: InputOf<T>, exchange: Exchange<T>) => Promise<void>;

export type Handlers = { readonly [T in TopicName]: Handler<T> };
