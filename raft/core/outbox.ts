import { wholeMessage, type UnsentMessage } from './message.ts';
import type { Message, MessageType, NodeId } from './types.ts';

/**
 * Messages that must wait for our disk write, because their receivers rely on our log or vote being durable. Vote
 * requests wait too, because voters decide by the last log entry that a request reports. If we crashed and lost the
 * unsynced tail after sending the request, we could win the election without all committed entries (sections 5.2 and
 * 5.4.1).
 */
const waitsForDisk: ReadonlySet<MessageType> = new Set(['app-resp', 'vote', 'vote-resp']);

/** Messages that wait for the next Ready, in order. */
export class Outbox {
  readonly #self: NodeId;
  #now: Message[] = [];
  #afterAppend: Message[] = [];

  constructor(self: NodeId) {
    this.#self = self;
  }

  get isEmpty(): boolean {
    return this.#now.length === 0 && this.#afterAppend.length === 0;
  }

  /** Queues a message. Sets `from` to our id, unless we forward the message on behalf of another member. */
  send(message: UnsentMessage): void {
    const queue = waitsForDisk.has(message.type) ? this.#afterAppend : this.#now;
    queue.push(wholeMessage(message, this.#self));
  }

  take(): { messages: Message[]; afterAppend: Message[] } {
    const taken = { messages: this.#now, afterAppend: this.#afterAppend };
    this.#now = [];
    this.#afterAppend = [];
    return taken;
  }
}
