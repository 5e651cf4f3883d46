import { createServer, type IncomingMessage } from 'node:http';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import type { Duplex } from 'node:stream';
import { createWebSocketStream } from 'ws';
import type { Clock } from '../../../base/clock.ts';
import { mayUpgrade } from '../../../base/http/upgrade-response.ts';
import { listenUnix } from '../../../base/net/unix-socket.ts';
import { offeredWebSocketProtocols, webSocketOf } from '../../../base/http/web-socket-server.ts';
import { GrpcError, grpcCode } from '../../../wire/grpc/server.ts';
import { newId } from '../../cri/record-ids.ts';
import { endCommand, failureOf, plainStatus, type CommandStreams } from './remote-command.ts';
import { channelStreams, channelsOf } from './web-socket-streams.ts';
import { serveSpdy, type SpdyStream } from './spdy-server.ts';

/** How many unused streaming URLs may exist, and how long each stays valid. containerd has the same limits. */
const openMax = 1_000;
const openMs = 60_000;
const streamsMs = 30_000;

export type StreamName = keyof CommandStreams;

/**
 * An exec or attach session. `wanted` lists the streams that the client must open. `run` serves them, and resolves with
 * the status to send to the client.
 */
export interface RemoteCommand {
  readonly kind: 'exec' | 'attach';
  readonly wanted: readonly StreamName[];
  readonly run: (streams: CommandStreams) => Promise<object>;
}
export interface PortForwarding {
  readonly kind: 'portforward';
  readonly serve: (socket: Duplex, head: Buffer) => Promise<void>;
  /** the ports to forward. Only clients of the older WebSocket protocol list them up front, in the request */
  readonly ports: readonly number[];
  readonly serveChannels: (streams: readonly Duplex[]) => Promise<void>;
}
export type Streaming = RemoteCommand | PortForwarding;

const protocols = { exec: 'v4.channel.k8s.io', attach: 'v4.channel.k8s.io', portforward: 'portforward.k8s.io' };
const newCommandProtocols = ['v5.channel.k8s.io', 'v4.channel.k8s.io', 'v4.base64.channel.k8s.io'];
/** '' is for clients that name no protocol */
const commandProtocols = [...newCommandProtocols, 'channel.k8s.io', 'base64.channel.k8s.io', ''];
/** With this subprotocol, the WebSocket carries SPDY frames. */
const tunnelProtocol = 'SPDY/3.1+portforward.k8s.io';
/** A channel number is one byte, and each port uses two channels. */
const portsMax = 127;
/** The WebSocket subprotocols for each kind of stream, in order of preference. */
const webSocketProtocols = {
  exec: commandProtocols,
  attach: commandProtocols,
  portforward: [tunnelProtocol, 'v4.channel.k8s.io', 'v4.base64.channel.k8s.io', ''],
};

function refuse(socket: Duplex, code: number, text: string): void {
  const head = `HTTP/1.1 ${code} ${code === 404 ? 'Not Found' : 'Bad Request'}\r\nContent-Type: text/plain\r\n`;
  socket.end(`${head}Content-Length: ${Buffer.byteLength(text)}\r\nConnection: close\r\n\r\n${text}`);
}

const offered = (request: IncomingMessage): string[] =>
  (request.headersDistinct['x-stream-protocol-version'] ?? [])
    .flatMap((value) => value.split(','))
    .map((name) => name.trim());

export interface StreamingAddress {
  /** the path of a unix socket */
  readonly path: string;
  readonly port: number;
}

/**
 * Accepts clients of exec, attach and port-forward.
 * CRI gives each client a single-use URL that expires after one minute.
 */
export class StreamingServer {
  readonly #clock: Clock;
  #port = 0;
  readonly #waiting = new Map<string, { readonly streaming: Streaming; readonly cancel: () => void }>();
  readonly #sockets = new Set<Duplex>();
  readonly #server = createServer({ shouldUpgradeCallback: mayUpgrade }, (_request, response) => {
    response
      .writeHead(400, { 'content-type': 'text/plain' })
      .end('unable to upgrade: missing upgrade headers in request');
  });

  private constructor(clock: Clock) {
    this.#clock = clock;
    this.#server.on('upgrade', (request, socket, head) => {
      socket.on('error', () => socket.destroy());
      this.#sockets.add(socket);
      socket.once('close', () => this.#sockets.delete(socket));
      void this.#serve(request, socket, head).catch(() => socket.destroy());
    });
  }

  /** Listens on a free TCP port, or on the unix socket `forwarded.path` if another process forwards a port to it. */
  static async start(clock: Clock, forwarded?: StreamingAddress): Promise<StreamingServer> {
    const streaming = new StreamingServer(clock);
    if (forwarded !== undefined) {
      await listenUnix(streaming.#server, forwarded.path);
      streaming.#port = forwarded.port;
      return streaming;
    }
    streaming.#server.listen(0, '127.0.0.1');
    await once(streaming.#server, 'listening');
    streaming.#port = (streaming.#server.address() as AddressInfo).port;
    return streaming;
  }

  /** Registers a session, and returns the single-use URL at which its client connects. */
  open(streaming: Streaming): string {
    if (this.#waiting.size >= openMax) {
      throw new GrpcError(grpcCode.resourceExhausted, 'maximum number of in-flight requests exceeded');
    }
    const token = newId();
    const cancel = this.#clock.after(openMs, () => this.#waiting.delete(token));
    this.#waiting.set(token, { streaming, cancel });
    return `http://127.0.0.1:${this.#port}/${streaming.kind}/${token}`;
  }

  async close(): Promise<void> {
    this.#server.close();
    this.#server.closeAllConnections();
    for (const socket of this.#sockets) socket.destroy();
    for (const { cancel } of this.#waiting.values()) cancel();
    await once(this.#server, 'close');
  }

  async #serve(request: IncomingMessage, socket: Duplex, head: Buffer): Promise<void> {
    const [, kind, token = ''] = (request.url ?? '').split('/');
    const waiting = this.#waiting.get(token);
    if (waiting === undefined || waiting.streaming.kind !== kind) {
      refuse(socket, 404, '404 page not found');
      return;
    }
    const { streaming, cancel } = waiting;
    const consumeToken = (): void => {
      this.#waiting.delete(token);
      cancel();
    };
    if (offeredWebSocketProtocols(request.headers) !== undefined) {
      await this.#serveWebSocket(streaming, request, socket, head, consumeToken);
      return;
    }
    const protocol = protocols[streaming.kind];
    if (request.headers.upgrade?.toLowerCase() !== 'spdy/3.1' || !offered(request).includes(protocol)) {
      refuse(socket, 400, `unable to upgrade: this runtime speaks ${protocol} over SPDY/3.1`);
      return;
    }
    consumeToken();
    socket.write(
      'HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: SPDY/3.1\r\n' +
        `X-Stream-Protocol-Version: ${protocol}\r\n\r\n`,
    );
    if (streaming.kind === 'portforward') await streaming.serve(socket, head);
    else await this.#serveCommand(streaming, socket, head);
  }

  async #serveWebSocket(
    streaming: Streaming,
    request: IncomingMessage,
    socket: Duplex,
    head: Buffer,
    consumeToken: () => void,
  ): Promise<void> {
    const offered = offeredWebSocketProtocols(request.headers) ?? [];
    const known = webSocketProtocols[streaming.kind];
    const protocol = known.find((name) => offered.includes(name) || (name === '' && offered.length === 0));
    if (protocol === undefined) {
      refuse(socket, 400, `unable to upgrade: this runtime speaks ${known.filter(Boolean).join(', ')} over WebSockets`);
      return;
    }
    const count = streaming.kind === 'portforward' && protocol !== tunnelProtocol ? streaming.ports.length : undefined;
    if (count !== undefined && (count === 0 || count > portsMax)) {
      refuse(socket, 400, `query parameter "port" is required, with at most ${portsMax} ports`);
      return;
    }
    consumeToken();
    const client = await webSocketOf(request, socket, head, protocol);
    if (streaming.kind === 'portforward') {
      if (count === undefined) await streaming.serve(createWebSocketStream(client), Buffer.alloc(0));
      else await streaming.serveChannels(channelsOf(client, protocol, [...Array(2 * count).keys()]));
      client.close(1000);
      return;
    }
    const streams = channelStreams(client, protocol, streaming.wanted);
    const status = await streaming.run(streams).catch(failureOf);
    await endCommand(streams, newCommandProtocols.includes(protocol) ? JSON.stringify(status) : plainStatus(status));
    client.close(1000);
  }

  async #serveCommand({ wanted, run }: RemoteCommand, socket: Duplex, head: Buffer): Promise<void> {
    const streams: Partial<Record<StreamName, SpdyStream>> = {};
    const { promise: all, resolve: begin } = Promise.withResolvers<void>();
    const serving = serveSpdy(socket, head, (stream) => {
      const name = stream.headers.get('streamtype') as StreamName;
      if (!wanted.includes(name) || streams[name] !== undefined) {
        stream.destroy();
        return;
      }
      streams[name] = stream;
      // clients send data only on stdin and resize. Read the other streams anyway, to see when they close
      if (name !== 'stdin' && name !== 'resize') stream.resume();
      if (wanted.every((each) => streams[each] !== undefined)) begin();
    });
    const cancel = this.#clock.after(streamsMs, () => socket.destroy());
    const hasDisconnected = await Promise.race([all.then(() => false), serving.then(() => true)]);
    cancel();
    if (hasDisconnected) return;
    const joined = streams as CommandStreams;
    const status = await run(joined).catch(failureOf);
    await endCommand(joined, JSON.stringify(status));
    socket.end();
    await serving;
  }
}
