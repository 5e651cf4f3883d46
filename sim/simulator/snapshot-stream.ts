import type { Message } from '../../raft/core/types.ts';
import type { PeerAddress } from '../../raft/runtime/types.ts';
import type { PeerPort, SimNetwork } from './sim-network.ts';
import { OrderedStream, type Connection, type SimPath } from './sim-path.ts';
import { chance } from './sim-random.ts';

const pieceBytes = 16 * 1024;
/** The flow control window: the maximum number of pieces that are sent but not yet read by the receiver. */
const windowPieces = 8;
const stallMs = 30_000;

const broken = (): Error => new Error('the snapshot stream broke');

/** A bounded buffer between the sender's process and the receiver's. */
class Transfer implements Connection {
  readonly #network: SimNetwork;
  readonly #from: PeerPort;
  readonly #to: PeerPort;
  readonly #forth: SimPath;
  readonly #back: SimPath;
  readonly #stream: OrderedStream;
  readonly #arrived: Uint8Array[] = [];
  #ended = false;
  /** the error as the receiver sees it */
  #cut: Error | undefined;
  #wakeReceiver: (() => void) | undefined;
  #sent = 0;
  #taken = 0;
  #wakeSender: (() => void) | undefined;
  /** the result as the sender sees it */
  outcome: 'open' | 'done' | Error = 'open';

  constructor(network: SimNetwork, from: PeerPort, to: PeerPort) {
    this.#network = network;
    this.#from = from;
    this.#to = to;
    this.#forth = network.path(from.place, to.place);
    this.#back = network.path(to.place, from.place);
    this.#stream = new OrderedStream(this.#forth, to.life);
    this.#forth.connections.add(this);
    this.#back.connections.add(this);
    this.#network.transfers.add(this);
  }

  /** Returns true if one of the two ends belongs to this transport. */
  touches(transport: PeerPort): boolean {
    return this.#from === transport || this.#to === transport;
  }

  begin(offer: Message): void {
    this.#stream.send(() => {
      this.#to.events.onSnapshot(offer, this.#pieces()).then(
        () => this.#answer('done'),
        (error: unknown) => this.#answer(error instanceof Error ? error : broken()),
      );
    });
  }

  /** Resolves when the window accepts more data, or when the stream has ended: see `outcome`. */
  async push(chunk: Uint8Array): Promise<void> {
    for (let at = 0; at < chunk.length && this.outcome === 'open'; at += pieceBytes) {
      if (chance(this.#forth.random, this.#network.snapshotBreaks)) return this.reset();
      const piece = chunk.slice(at, at + pieceBytes);
      this.#sent++;
      this.#stream.send(() => {
        this.#arrived.push(piece);
        this.#wakeReceiver?.();
      });
      while (this.outcome === 'open' && this.#sent - this.#taken >= windowPieces) await this.#senderWoken();
    }
  }

  async finish(): Promise<void> {
    this.#stream.send(() => {
      this.#ended = true;
      this.#wakeReceiver?.();
    });
    while (this.outcome === 'open') await this.#senderWoken();
    if (this.outcome !== 'done') throw this.outcome;
  }

  /** Called when the sender gives up or has finished. */
  leave(): void {
    if (this.outcome === 'open') this.#cutReceiver();
    this.#forget();
  }

  expire(): void {
    this.reset();
  }

  reset(): void {
    this.#forget();
    this.#cutReceiver();
    const { queue } = this.#network;
    queue.add(this.#back.delayUs(), this.#from.life, () => this.#settle(broken()));
  }

  #forget(): void {
    this.#stream.close();
    this.#forth.connections.delete(this);
    this.#back.connections.delete(this);
    this.#network.transfers.delete(this);
  }

  #cutReceiver(): void {
    this.#network.queue.add(this.#forth.delayUs(), this.#to.life, () => {
      this.#cut = broken();
      this.#wakeReceiver?.();
    });
  }

  #answer(outcome: 'done' | Error): void {
    // a blocked path drops the response; the sender's keep-alive timeout then ends the stream
    if (this.#back.blocked) return;
    this.#network.queue.add(this.#back.delayUs(), this.#from.life, () => this.#settle(outcome));
  }

  #settle(outcome: 'done' | Error): void {
    if (this.outcome === 'open') this.outcome = outcome;
    this.#wakeSender?.();
  }

  #senderWoken(): Promise<void> {
    return new Promise((resolve) => {
      const { queue } = this.#network;
      const stall = queue.add(stallMs * 1000, this.#from.life, () => this.#settle(new Error('the snapshot stalled')));
      this.#wakeSender = () => {
        stall.action = undefined;
        this.#wakeSender = undefined;
        resolve();
      };
    });
  }

  async *#pieces(): AsyncGenerator<Uint8Array, void, undefined> {
    for (;;) {
      const piece = this.#arrived.shift();
      if (piece !== undefined) {
        this.#credit();
        yield piece;
      } else if (this.#cut !== undefined) {
        throw this.#cut;
      } else if (this.#ended) {
        return;
      } else {
        await new Promise<void>((resolve) => (this.#wakeReceiver = resolve));
        this.#wakeReceiver = undefined;
      }
    }
  }

  #credit(): void {
    this.#network.queue.add(this.#back.delayUs(), this.#from.life, () => {
      this.#taken++;
      this.#wakeSender?.();
    });
  }
}

/** Streams a snapshot in pieces. Resolves when the peer has stored it durably. */
export async function sendSnapshot(
  network: SimNetwork,
  from: PeerPort,
  { id, urls }: PeerAddress,
  offer: Message,
  chunks: AsyncIterable<Uint8Array>,
): Promise<void> {
  const to = network.placeOf(urls[0] ?? '');
  const target = to === undefined ? undefined : network.listening(to);
  const forth = to === undefined ? undefined : network.path(from.place, to);
  await new Promise<void>((resolve) => network.queue.add(forth?.delayUs() ?? 1, from.life, resolve));
  const reachable = target?.life.alive === true && !forth!.blocked && target.isMember(from.clusterId, id);
  if (!reachable) throw new Error(`member ${id} cannot be reached`);
  const transfer = new Transfer(network, from, target);
  try {
    transfer.begin(offer);
    for await (const chunk of chunks) {
      await transfer.push(chunk);
      if (transfer.outcome !== 'open') break;
    }
    await transfer.finish();
  } finally {
    transfer.leave();
  }
}
