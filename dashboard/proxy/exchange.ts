import type { InputOf, TopicName, ValueOf } from '../model/messages.ts';

/** A handler's view of one request from the browser page, and of the stream of values sent in response. */
export interface Exchange<T extends TopicName> {
  /** aborts when the page cancels the request or disconnects */
  readonly signal: AbortSignal;
  /** Sends a value. Resolves when the send buffer has room again, so awaiting it applies backpressure. */
  readonly send: (value: ValueOf<T>) => Promise<void>;
  /** calls `listener` whenever the page sends further input for this request; replaces an earlier listener */
  readonly onMore: (listener: (input: InputOf<T>) => void) => void;
}

/** Sends values to the page, and must stop when the signal aborts. The exchange ends when the handler resolves. */
export type Handler<T extends TopicName> = (input: InputOf<T>, exchange: Exchange<T>) => Promise<void>;

export type Handlers = { readonly [T in TopicName]: Handler<T> };
