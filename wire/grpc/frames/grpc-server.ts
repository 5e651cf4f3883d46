import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { nextWakeUpMs, sleep, systemClock } from '../../../base/clock.ts';
import { DeadlineTimer } from '../../../base/time/deadline-timer.ts';
import { Connection } from '../../http2/connection.ts';
import { limitHeldBytes } from '../../http2/limit-held-bytes.ts';
import { commonNameOf } from '../common-name.ts';
import { grpcOnly } from '../http-answer.ts';
import { handshakeMs, PortMux } from '../port-mux.ts';
import type { ConnectionLimits, GrpcServer, GrpcServerOptions, HttpHandler, Method, Traffic } from '../server.ts';
import { AnswerWriter } from './answer-writer.ts';
import type { Call } from './call.ts';
import { callHead, type CallHead } from './call-head.ts';
import { concurrentCallsMax, headerListBytesMax, streamWindow } from './call-settings.ts';
import { CallTable } from './calls.ts';
import { KeepAlive, type KeepAliveLimits, keepAliveLimitsOf } from './keep-alive.ts';

/** The longest interval between checks that a connection's client is alive and reads its responses. */
const checkIntervalMsMax = 2_000;

/** How long a closing server waits for its buffered responses to be sent. */
const lastBytesMs = 500;

const defaultMaxRequestBytes = 4 * 1024 * 1024;

interface Peer {
  readonly connection: Connection<Call, CallHead>;
  readonly calls: CallTable;
  readonly sinceMs: number;
  readonly keepAlive: KeepAlive;
}

/** A gRPC server that reads and writes HTTP/2 frames directly on its sockets. */
class SocketServer implements GrpcServer {
  readonly #methods: ReadonlyMap<string, Method>;
  readonly #maxRequestBytes: number;
  readonly #http: HttpHandler;
  readonly #mux: PortMux;
  readonly #limits: ConnectionLimits;
  readonly #keepAliveLimits: KeepAliveLimits;
  readonly #peers = new Set<Peer>();
  readonly #deadlines = new DeadlineTimer(systemClock, (nowMs) => this.#sweep(nowMs));
  #idle: (() => void) | undefined;
  ports: readonly number[] = [];

  constructor(options: GrpcServerOptions) {
    const { methods, maxRequestBytes = defaultMaxRequestBytes, http = grpcOnly } = options;
    this.#limits = options.limits ?? {};
    this.#keepAliveLimits = keepAliveLimitsOf(this.#limits);
    this.#methods = new Map(methods.map((method) => [method.path, method]));
    this.#maxRequestBytes = maxRequestBytes;
    this.#http = http;
    this.#mux = new PortMux(options, ['h2', 'http/1.1'], (socket, first) => this.#serveHttp2(socket, first));
  }

  async listen(options: GrpcServerOptions): Promise<void> {
    try {
      this.ports = await this.#mux.listen(options);
    } catch (error) {
      await this.close();
      throw error;
    }
  }

  /** Gives calls `graceMs` to finish, and then aborts them. */
  async close(graceMs = 0): Promise<void> {
    const closed = this.#mux.stopListening();
    for (const { connection } of this.#peers) connection.goAway();
    if (graceMs > 0 && this.#busy) {
      await new Promise<void>((resolve) => {
        const cancel = systemClock.after(graceMs, resolve);
        this.#idle = () => {
          cancel();
          resolve();
        };
        this.#deadlines.expect(0);
      });
    }
    if (graceMs > 0) await this.#sendLastBytes();
    for (const { connection } of this.#peers) connection.destroy();
    this.#mux.cut();
    this.#deadlines.stop();
    await closed;
  }

  /** Closes each connection once its buffered responses are sent. Waits for that at most `lastBytesMs`. */
  async #sendLastBytes(): Promise<void> {
    for (const { connection } of this.#peers) connection.destroySoon();
    for (let waitedMs = 0; this.#peers.size > 0 && waitedMs < lastBytesMs; waitedMs += 10) await sleep(10);
  }

  traffic(): Traffic {
    return this.#mux.traffic();
  }

  get #busy(): boolean {
    for (const { connection } of this.#peers) if (connection.streamCount > 0) return true;
    return false;
  }

  #serveHttp2(socket: Socket, first: Buffer): void {
    const peer = this.#peerOf(socket);
    const { connection } = peer;
    this.#peers.add(peer);
    this.#deadlines.expect(this.#nextCheckMs(peer.sinceMs));
    socket.on('data', (chunk: Buffer) => connection.receive(chunk));
    socket.on('drain', () => connection.drained());
    socket.on('close', () => {
      connection.lost();
      this.#peers.delete(peer);
      if (!this.#busy) this.#idle?.();
    });
    connection.receive(first);
    socket.resume();
  }

  #peerOf(socket: Socket): Peer {
    const nowMs = (): number => systemClock.monotonicMs();
    // flush after the pending promise callbacks, so that all responses that they send go out in one write
    const soon = (action: () => void): void => process.nextTick(action);
    const writer = new AnswerWriter(socket, soon, (call) => calls.done(call));
    let name: { readonly of: string | undefined } | undefined;
    const concurrentStreamsMax = Math.min(this.#limits.maxConcurrentCalls ?? concurrentCallsMax, concurrentCallsMax);
    const options = {
      methods: this.#methods,
      maxRequestBytes: this.#maxRequestBytes,
      http: this.#http,
      nowMs,
      // the certificate never changes, and reading it is slow
      peerCommonName: () => (name ??= { of: commonNameOf(socket) }).of,
      encrypted: socket instanceof TLSSocket,
      maxConcurrentCalls: concurrentStreamsMax,
      onDeadline: (atMs: number) => this.#deadlines.expect(atMs),
    };
    const calls = new CallTable(options, writer, `${socket.remoteAddress ?? 'unix'}:${socket.remotePort ?? 0}`);
    const announced = { concurrentStreamsMax, streamWindow, headerListBytesMax };
    const connection = new Connection(socket, { ...announced, writer, streams: calls, readHead: callHead, nowMs });
    const keepAlive = new KeepAlive(connection, this.#keepAliveLimits, () => connection.destroy());
    return { connection, calls, sinceMs: nowMs(), keepAlive };
  }

  /**
   * Returns the time of the next keep-alive check. A silent peer may be noticed up to a quarter of its timeout late.
   * The check is aligned with other periodic work if possible, to save wake-ups.
   */
  #nextCheckMs(nowMs: number): number {
    const { silenceMs, answerMs } = this.#keepAliveLimits;
    const intervalMs = Math.min(
      checkIntervalMsMax,
      ...[silenceMs, answerMs].filter((ms) => ms > 0).map((ms) => ms / 4),
    );
    return intervalMs < 1000 ? nowMs + intervalMs : nextWakeUpMs(nowMs + intervalMs - 500);
  }

  /** Checks all connections. Returns the time of the next check. */
  #sweep(nowMs: number): number {
    let nextMs = this.#peers.size > 0 ? this.#nextCheckMs(nowMs) : Infinity;
    for (const { connection, calls, sinceMs, keepAlive } of this.#peers) {
      nextMs = Math.min(nextMs, calls.expire(nowMs));
      if (!connection.started && nowMs - sinceMs > handshakeMs) connection.destroy();
      else keepAlive.look(nowMs);
    }
    limitHeldBytes(
      this.#peers,
      ({ calls }) => calls.heldBytes,
      ({ connection }) => connection.destroy(),
    );
    if (this.#idle !== undefined && !this.#busy) this.#idle();
    return this.#idle === undefined ? nextMs : nowMs;
  }
}

/** Serves `methods` on every URL. If listening on any URL fails, closes the other listeners and rejects. */
export async function serveGrpc(options: GrpcServerOptions): Promise<GrpcServer> {
  const server = new SocketServer(options);
  await server.listen(options);
  return server;
}
