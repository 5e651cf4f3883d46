import type { Duplex } from 'node:stream';
import { startTimer } from '../../base/clock.ts';
import { ChannelSocket, channel } from '../../base/http/channel-socket.ts';
import { lastBytesMs } from '../../base/http/http-limits.ts';
import { SpdyClient, type SpdyStream } from './spdy-client.ts';
import type { StreamOptions } from './stream-options.ts';
import type { WebSocket } from 'ws';

/** the limit of buffered bytes, above which the sender is paused */
const waitingBytesMax = 1024 * 1024;
/** the size limit of the Status on the error channel. A normal Status is far smaller; excess bytes are dropped */
const errorBytesMax = 64 * 1024;
/** the close code of a WebSocket that ended without a close frame */
const brokenConnection = 1006;
/** how long the node may take to read the remaining input after the client's connection breaks or a terminal closes */
const afterBreakMs = 5000;

/**
 * Relays between a client's WebSocket (v5.channel.k8s.io) and the SPDY connection (v4.channel.k8s.io) to the kubelet,
 * for one exec or attach. The client gets the status last, after all output.
 */
export class ExecTranslator {
  readonly #options: StreamOptions;
  readonly #upstream: Duplex;
  readonly #spdy: SpdyClient;
  readonly #client: WebSocket;
  readonly #channels: ChannelSocket;
  readonly #inputs = new Map<number, SpdyStream>();
  readonly #errorChunks: Buffer[] = [];
  #errorBytes = 0;
  #open = 0;

  constructor(client: WebSocket, upstream: Duplex, head: Buffer, options: StreamOptions) {
    this.#options = options;
    this.#client = client;
    this.#upstream = upstream;
    this.#spdy = new SpdyClient(upstream, head);
    this.#channels = new ChannelSocket(client, (number, data) => this.#fromClient(number, data));
    upstream.on('error', () => {}); // `close` follows, and the client still gets the output and a status
    upstream.on('drain', () => client.resume());
    client.on('error', () => upstream.destroy());
    client.once('close', (code) => this.#clientClosed(code));
  }

  #clientClosed(code: number): void {
    const close = (): void => void this.#upstream.destroy();
    if (this.#upstream.destroyed) return;
    // give the node time to read the client's last input, but only briefly after a broken connection or in a terminal
    const timeoutMs = code === brokenConnection || this.#options.tty ? afterBreakMs : lastBytesMs;
    this.#upstream.once('close', startTimer(timeoutMs, close, false)).resume();
    this.#spdy.closeWhenRead();
  }

  /** Opens the streams that the client asked for. From then on, each side gets the other side's data. */
  start(): void {
    const { stdin, stdout, stderr, tty } = this.#options;
    this.#open++;
    this.#spdy.open({ streamtype: 'error' }, { data: (chunk) => this.#keepError(chunk), end: () => this.#ended() });
    if (stdin) this.#openInput('stdin', channel.stdin);
    if (stdout) this.#openOutput('stdout', channel.stdout);
    // a terminal merges stderr into stdout
    if (stderr && !tty) this.#openOutput('stderr', channel.stderr);
    if (tty) this.#openInput('resize', channel.resize);
  }

  #openInput(name: string, number: number): void {
    this.#inputs.set(number, this.#spdy.open({ streamtype: name }, { data: () => {}, end: () => {} }));
  }

  #openOutput(name: string, number: number): void {
    this.#open++;
    const data = (chunk: Buffer): void => {
      this.#channels.send(number, chunk, () => {
        if (this.#channels.waitingBytes <= waitingBytesMax) this.#upstream.resume();
      });
      if (this.#channels.waitingBytes > waitingBytesMax) this.#upstream.pause();
    };
    this.#spdy.open({ streamtype: name }, { data, end: () => this.#ended() });
  }

  #fromClient(number: number, data: Buffer): void {
    if (number === channel.close) {
      const closed = data[0] ?? channel.close;
      this.#inputs.get(closed)?.end();
      this.#inputs.delete(closed); // drop any later data for the closed channel
      return;
    }
    // As in Kubernetes, data on a channel that the client did not ask for is dropped
    if (data.length > 0 && this.#inputs.get(number)?.write(data) === false) this.#client.pause();
  }

  #keepError(chunk: Buffer): void {
    if (this.#errorBytes >= errorBytesMax) return;
    this.#errorChunks.push(chunk);
    this.#errorBytes += chunk.length;
  }

  #ended(): void {
    if (--this.#open > 0) return;
    // read and discard further input, so that we receive the client's close frame
    this.#inputs.clear();
    this.#client.resume();
    const status = Buffer.concat(this.#errorChunks);
    // if the node sent no status and the connection broke, report a failure: the output may be incomplete
    const assumed = this.#upstream.destroyed
      ? { status: 'Failure', message: 'lost the connection to the node before the command ended' }
      : { status: 'Success' };
    const text = status.length > 0 ? status : Buffer.from(JSON.stringify({ metadata: {}, ...assumed }));
    this.#channels.send(channel.error, text, () => this.#channels.close());
  }
}
