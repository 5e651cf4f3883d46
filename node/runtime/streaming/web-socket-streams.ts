import { Duplex } from 'node:stream';
import type { WebSocket } from 'ws';
import { ChannelSocket, channel } from '../../../base/http/channel-socket.ts';
import type { CommandStreams } from './remote-command.ts';

const names = ['stdin', 'stdout', 'stderr', 'error', 'resize'] as const;

/** One channel of a WebSocket, as a stream. */
class ChannelStream extends Duplex {
  readonly #socket: ChannelSocket;
  readonly #number: number;
  #wanted: () => void = () => {};

  constructor(socket: ChannelSocket, number: number) {
    super({ allowHalfOpen: true });
    this.#socket = socket;
    this.#number = number;
    this.on('error', () => {}); // the connection reports its errors itself
  }

  /** Buffers incoming data. If the buffer is now full, returns false and calls `wanted` later, when there is room. */
  receive(data: Buffer, wanted: () => void): boolean {
    if (this.readableEnded || this.destroyed || this.push(data)) return true;
    this.#wanted = wanted;
    return false;
  }

  endInput(): void {
    if (!this.readableEnded && !this.destroyed) this.push(null);
  }

  override _read(): void {
    this.#wanted();
    this.#wanted = () => {};
  }

  override _write(data: Buffer, _encoding: BufferEncoding, done: () => void): void {
    this.#socket.send(this.#number, data, done);
  }

  override _destroy(error: Error | null, done: (error?: Error | null) => void): void {
    this.#wanted();
    done(error);
  }
}

/** Provides channels of the client's WebSocket as streams. */
export function channelsOf(client: WebSocket, protocol: string, numbers: readonly number[]): Duplex[] {
  const streams = new Map<number, ChannelStream>();
  const receive = (number: number, data: Buffer): void => {
    if (number === channel.close) streams.get(data[0] ?? channel.close)?.endInput();
    // data for a channel without a stream is ignored
    else if (streams.get(number)?.receive(data, () => client.resume()) === false) client.pause();
  };
  const socket = new ChannelSocket(client, receive, protocol.includes('base64'));
  for (const number of numbers) streams.set(number, new ChannelStream(socket, number));
  client.once('close', () => {
    for (const stream of streams.values()) stream.destroy();
  });
  return [...streams.values()];
}

/** Provides a command's streams as channels of the client's WebSocket. */
export function channelStreams(
  client: WebSocket,
  protocol: string,
  wanted: readonly (keyof CommandStreams)[],
): CommandStreams {
  const streams = channelsOf(
    client,
    protocol,
    wanted.map((name) => channel[name]),
  );
  // send an empty message, because clients wait for it before they send anything
  const first = names.find((name) => name !== 'stdin' && wanted.includes(name));
  if (first !== undefined) streams[wanted.indexOf(first)]?.write(Buffer.alloc(0));
  return Object.fromEntries(wanted.map((name, i) => [name, streams[i]])) as unknown as CommandStreams;
}
