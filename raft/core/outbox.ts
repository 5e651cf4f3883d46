import { wholeMessage } from './message.ts';
import type { UnsentMessage } from './message.ts';
import type { Message, MessageType, NodeId } from './types.ts';

/**
 * Messages that promise something about our own disk. Besides acknowledgements and votes, this includes vote requests:
 * they describe our log, and a voter's grant relies on that. If such a grant outlived the loss of an unsynced tail, a
 * candidate without committed entries could win with it (sections 5.2 and 5.4.1).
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

  /** `from` is filled in, unless the message is forwarded for another member. */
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
