/**
 * Reuses connections for successive streams. Clients retry a dead or overloaded server many times a second, and a new
 * handshake for each attempt would keep both machines busy. A connection carries one stream at a time, so that no
 * stream waits for another. Each side sends:
 *
 *     {name} (client only)  ──▶  length and bytes, …  ──▶  0 at its socket's EOF  ──▶  -1 when its socket has closed
 */
import type { Socket } from 'node:net';
import { ConnectionEndedError, messageBytesMax, readBytes, readMessage, sendMessage } from './messages.ts';

const idleMax = 16;
const endMark = 0;
const closeMark = -1;

/** Receives the error for which this side closes a connection, such as an invalid frame. */
type OnFault = (error: unknown) => void;

function framed(mark: number, bytes: Buffer = Buffer.alloc(0)): Buffer {
  const frame = Buffer.concat([Buffer.alloc(4), bytes]);
  frame.writeInt32BE(mark);
  return frame;
}

const drained = (socket: Socket): Promise<void> =>
  new Promise((resolve) => {
    const done = (): void => resolve(void socket.off('drain', done).off('close', done));
    socket.on('drain', done).on('close', done);
  });

/**
 * Relays bytes between `socket` and `connection` with backpressure, until `socket` and its counterpart on the other
 * machine have closed. If the connection is still open after that, it can carry another stream.
 */
async function carry(connection: Socket, socket: Socket, onFault: OnFault): Promise<void> {
  const send = (frame: Buffer): boolean => !connection.writable || connection.write(frame);
  const abort = (): void => void socket.destroy();
  connection.once('close', abort);
  socket.on('error', abort).once('end', () => send(framed(endMark)));
  if (socket.readableEnded) send(framed(endMark)); // the EOF arrived while we dialed the connection
  socket.on('data', (chunk: Buffer) => {
    if (send(framed(chunk.length, chunk))) return;
    socket.pause();
    void drained(connection).then(() => socket.resume());
  });
  const closed = socket.closed ? Promise.resolve() : new Promise((resolve) => socket.once('close', resolve));
  const told = closed.then(() => send(framed(closeMark)));
  try {
    for (let mark; (mark = (await readBytes(connection, 4)).readInt32BE()) !== closeMark;) {
      if (mark < 0 || mark > messageBytesMax) throw new Error(`a frame of ${mark} bytes is not allowed`);
      const bytes = mark === endMark ? undefined : await readBytes(connection, mark);
      if (bytes === undefined) socket.end();
      else if (socket.writable && !socket.write(bytes)) await drained(socket);
    }
    if (socket.connecting && socket.writableLength === 0) abort();
    else socket.destroySoon();
  } catch (error) {
    if (!(error instanceof ConnectionEndedError)) onFault(error);
    connection.destroy();
    abort();
  }
  await told;
  connection.off('close', abort);
}

export class StreamPool {
  readonly #dial: () => Promise<Socket>;
  readonly #onFault: OnFault;
  #idle: Socket[] = [];
  #isClosed = false;

  constructor(dial: () => Promise<Socket>, onFault: OnFault) {
    this.#dial = dial;
    this.#onFault = onFault;
  }

  /**
   * Connects a client to the target called `name` on the other machine. Resolves when the client's socket and the
   * target's socket have closed.
   */
  async pass(client: Socket, name: string): Promise<void> {
    this.#idle = this.#idle.filter(({ readable }) => readable);
    const connection = this.#idle.pop() ?? (await this.#connect().catch(() => undefined));
    if (connection === undefined) return void client.destroy();
    sendMessage(connection, { name });
    await carry(connection, client, this.#onFault);
    if (this.#isClosed || this.#idle.length >= idleMax) connection.destroy();
    else this.#idle.push(connection);
  }

  /** Closes the idle connections now. Each busy connection is closed when its stream ends. */
  close(): void {
    this.#isClosed = true;
    for (const connection of this.#idle.splice(0)) connection.destroy();
  }

  async #connect(): Promise<Socket> {
    const connection = await this.#dial();
    return connection.once('end', () => connection.destroy());
  }
}

/**
 * The server side of a StreamPool's connection. `connect` opens the target that each stream names. It returns undefined
 * if the calling machine is not allowed to use that target.
 */
export async function servePool(
  connection: Socket,
  connect: (name: unknown) => Socket | undefined,
  onFault: OnFault,
): Promise<void> {
  try {
    while (!connection.destroyed) {
      const socket = connect((await readMessage(connection))['name']);
      if (socket === undefined) break;
      await carry(connection, socket, onFault);
    }
  } catch (error) {
    if (!(error instanceof ConnectionEndedError)) onFault(error);
  }
  connection.destroy();
}
