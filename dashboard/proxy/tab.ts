import type { WebSocket } from 'ws';
import { withoutMarks } from '../../api/meta/large-integer.ts';
import { sleep } from '../../base/clock.ts';
import { messageOf } from '../../base/message-of.ts';
import { ApiError } from '../../client/types.ts';
import type { FromPage, FromProxy, TopicName, Welcome } from '../model/messages.ts';
import type { Handler, Handlers } from './exchange.ts';

/** The maximum number of open exchanges (a request with its responses) per browser tab. One screen uses about five. */
const exchangesMax = 64;
/** If more bytes than this are buffered for the page, handlers wait until it has read them. */
const unreadBytesMax = 1024 * 1024;
const drainCheckMs = 20;

interface Open {
  readonly abort: AbortController;
  more: ((input: unknown) => void) | undefined;
}

const failureOf = (error: unknown): { code: number; message: string } => ({
  code: error instanceof ApiError ? error.code : 0,
  message: messageOf(error),
});

/** Serves the WebSocket of one browser tab: passes each request to its handler, and sends back the responses. */
export class Tab {
  readonly #socket: WebSocket;
  readonly #handlers: Handlers;
  readonly #open = new Map<number, Open>();

  constructor(socket: WebSocket, handlers: Handlers, welcome: Welcome) {
    this.#socket = socket;
    this.#handlers = handlers;
    socket.on('message', (data, isBinary) => this.#receive(data as Buffer, isBinary));
    socket.on('close', () => this.#endAll());
    this.#send({ welcome });
  }

  #endAll(): void {
    for (const { abort } of this.#open.values()) abort.abort();
    this.#open.clear();
  }

  #send(message: FromProxy): void {
    if (this.#socket.readyState === this.#socket.OPEN) this.#socket.send(withoutMarks(JSON.stringify(message)));
  }

  async #drained(signal: AbortSignal): Promise<void> {
    while (this.#socket.bufferedAmount > unreadBytesMax && !signal.aborted) await sleep(drainCheckMs);
  }

  #receive(data: Buffer, isBinary: boolean): void {
    try {
      this.#handle(JSON.parse(isBinary ? '' : String(data)) as FromPage);
    } catch {
      this.#socket.close(1003, 'malformed message');
    }
  }

  #handle(message: Partial<Record<'id' | 'open' | 'input' | 'more' | 'end', unknown>>): void {
    const { id } = message;
    if (typeof id !== 'number') return;
    if (message.end === true) this.#end(id);
    else if ('more' in message) this.#open.get(id)?.more?.(message.more);
    else if (typeof message.open === 'string') void this.#begin(id, message.open, message.input);
  }

  #end(id: number): void {
    this.#open.get(id)?.abort.abort();
    this.#open.delete(id);
  }

  async #begin(id: number, topic: string, input: unknown): Promise<void> {
    const handler = Object.hasOwn(this.#handlers, topic)
      ? (this.#handlers[topic as TopicName] as unknown as Handler<TopicName>)
      : undefined;
    if (handler === undefined || this.#open.has(id) || this.#open.size >= exchangesMax) {
      this.#send({ id, error: { code: 0, message: `cannot open "${topic.slice(0, 40)}"` } });
      return;
    }
    const abort = new AbortController();
    const open: Open = { abort, more: undefined };
    this.#open.set(id, open);
    const { signal } = abort;
    try {
      await handler(input as never, {
        signal,
        send: (value) => {
          if (!signal.aborted) this.#send({ id, value });
          return this.#drained(signal);
        },
        onMore: (listener) => (open.more = listener as (input: unknown) => void),
      });
      if (!signal.aborted) this.#send({ id, end: true });
    } catch (error) {
      if (!signal.aborted) this.#send({ id, error: failureOf(error) });
    } finally {
      if (this.#open.get(id) === open) this.#open.delete(id);
      abort.abort();
    }
  }
}
