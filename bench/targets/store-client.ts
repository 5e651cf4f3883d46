import type { ClientPem } from '../../base/crypto/client-pem.ts';
import { systemClock } from '../../base/clock.ts';
import { messageOf } from '../../base/message-of.ts';
import { methodOf } from '../../store/etcd/client/call-etcd.ts';
import { etcdError } from '../../store/etcd/state-machine/errors.ts';
import { callBlock } from '../../wire/grpc/frames/call-head.ts';
import { ClientConnection } from '../../wire/grpc/frames/client-connection.ts';
import { openSocket } from '../../wire/grpc/frames/client-socket.ts';
import type { StreamListener } from '../../wire/grpc/in-process.ts';
import { pemTls, type ClientTls } from '../../wire/grpc/tls.ts';
import type { PutRequest, PutResponse, StatusResponse, TxnRequest, TxnResponse } from '../../wire/proto/etcd-types.ts';
import type { Loose } from '../../wire/proto/load.ts';

/** A client's credentials. */
export interface StoreAccess {
  readonly tls?: ClientPem | undefined;
  /** true to skip verifying the server's certificate */
  readonly trustsAnybody?: boolean | undefined;
  readonly user?: { readonly name: string; readonly password: string } | undefined;
}

export type ResponseCallback = (error: Error | undefined, answer?: Uint8Array) => void;

const statusTimeoutMs = 1000;
const callTimeoutMs = 30_000;

class Answer implements StreamListener {
  readonly #answered: ResponseCallback;
  #bytes: Uint8Array | undefined;

  constructor(answered: ResponseCallback) {
    this.#answered = answered;
  }

  message(bytes: Uint8Array): void {
    this.#bytes = bytes;
  }

  ended(error: Error | undefined): void {
    this.#answered(error, this.#bytes);
  }
}

/** The load generator's client for one store member. It reconnects when needed, but never retries a call. */
export class StoreClient {
  readonly url: string;
  readonly #user: StoreAccess['user'];
  readonly #tls: ClientTls;
  /** the encoded HTTP/2 request headers, by gRPC method */
  readonly #blocks = new Map<string, Buffer>();
  readonly #connections = new Set<ClientConnection>();
  #metadata: Readonly<Record<string, string>> = {};
  #newest: ClientConnection | undefined;

  constructor(url: string, { tls = {}, trustsAnybody, user }: StoreAccess = {}) {
    this.url = url;
    this.#user = user;
    this.#tls = { ...pemTls(tls), trustsAnybody };
  }

  /** Connects. If a user is configured, also logs in, and sends the token with all later calls. */
  async connect(): Promise<this> {
    try {
      if (this.#user === undefined) await this.call('Maintenance/Status', {});
      else {
        const { token } = await this.call<{ token: string }>('Auth/Authenticate', this.#user);
        this.#metadata = { token };
        this.#blocks.clear();
      }
    } catch (error) {
      // some etcd versions allow Status only for root; and like etcdctl, we need no token if authentication is disabled
      const harmless = etcdError(this.#user === undefined ? 'permission-denied' : 'auth-not-enabled');
      if (messageOf(error) !== harmless.message) throw error;
    }
    return this;
  }

  /** Sends an encoded request. It uses no promise or timer, so that the client needs far less CPU than the server. */
  send(method: string, request: Uint8Array, answered: ResponseCallback): void {
    const connection = this.#connected();
    connection.send(connection.begin(this.#blockOf(method), new Answer(answered), Infinity), request, true);
  }

  /** Opens a stream that lasts until `close`. Returns a function that sends an encoded request. */
  stream(method: string, listener: StreamListener): (request: Uint8Array) => void {
    const connection = this.#connected();
    const call = connection.begin(this.#blockOf(method), listener, Infinity);
    return (request) => connection.send(call, request, false);
  }

  call<Res>(method: string, message: object, timeoutMs = callTimeoutMs): Promise<Res> {
    const { request, response } = methodOf(method);
    return new Promise<Uint8Array>((resolve, reject) => {
      const cancel = systemClock.after(timeoutMs, () => reject(new Error(`no answer within ${timeoutMs / 1000} s`)));
      this.send(method, request.encode(message), (error, answer) => {
        cancel();
        if (answer === undefined || error !== undefined) reject(error ?? new Error('the answer is empty'));
        else resolve(answer);
      });
    }).then((answer) => response.decode(answer) as Res);
  }

  put(request: Loose<PutRequest>, timeoutMs?: number): Promise<PutResponse> {
    return this.call('KV/Put', request, timeoutMs);
  }

  txn(request: Loose<TxnRequest>, timeoutMs?: number): Promise<TxnResponse> {
    return this.call('KV/Txn', request, timeoutMs);
  }

  status(): Promise<StatusResponse> {
    return this.call('Maintenance/Status', {}, statusTimeoutMs);
  }

  close(): void {
    for (const connection of this.#connections) connection.destroy('the client was closed');
  }

  #blockOf(method: string): Buffer {
    let block = this.#blocks.get(method);
    if (block === undefined)
      this.#blocks.set(method, (block = callBlock(this.url, methodOf(method).path, this.#metadata)));
    return block;
  }

  #connected(): ClientConnection {
    if (this.#newest?.hasRoom === true) return this.#newest;
    for (const open of this.#connections) if (open.hasRoom) return open;
    const onClosed = (): void => void this.#connections.delete(connection);
    const connection = new ClientConnection(openSocket(this.url, this.#tls), { onClosed });
    this.#connections.add(connection);
    return (this.#newest = connection);
  }
}
