import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import type { ConnectProxy } from './egress-selector.ts';
import { openTunnel, type TunnelTarget } from './tunnel.ts';

/** A connection through a proxy. Like a connecting socket, it buffers writes until the tunnel is open. */
export class TunnelStream extends Duplex {
  readonly #opened: Promise<Socket | undefined>;
  #socket: Socket | undefined;

  constructor(proxy: ConnectProxy, target: TunnelTarget) {
    super();
    this.#opened = openTunnel(proxy, target).then(
      (socket) => this.#open(socket),
      (error: unknown) => {
        this.destroy(error as Error);
        return undefined;
      },
    );
  }

  #open(socket: Socket): Socket {
    this.#socket = socket;
    if (this.destroyed) return socket.destroy();
    socket.setNoDelay(true);
    socket.on('error', (error) => this.destroy(error));
    socket.on('close', () => {
      // after a clean end, the reader still gets the bytes that wait in our buffer
      if (socket.readableEnded && !this.readableEnded) this.once('end', () => this.destroy());
      else this.destroy();
    });
    socket.on('end', () => this.push(null));
    socket.on('data', (chunk: Buffer) => {
      if (!this.push(chunk)) socket.pause();
    });
    this.emit('connect');
    return socket;
  }

  override _read(): void {
    this.#socket?.resume();
  }

  override _write(chunk: Buffer, _encoding: string, done: (error?: Error | null) => void): void {
    void this.#opened.then((socket) => socket?.write(chunk, done));
  }

  override _final(done: (error?: Error | null) => void): void {
    void this.#opened.then((socket) => socket?.once('finish', done).end());
  }

  override _destroy(error: Error | null, done: (error?: Error | null) => void): void {
    this.#socket?.destroy();
    done(error);
  }

  /** Exists for callers that expect a Socket. Does nothing, because `#open` already sets no-delay on the socket. */
  setNoDelay(): this {
    return this;
  }

  destroySoon(): void {
    if (this.writableFinished) this.destroy();
    else this.end(() => this.destroy());
  }
}
