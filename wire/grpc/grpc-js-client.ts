import type { StatusObject } from '@grpc/grpc-js';
import { isIP } from 'node:net';
import { checkServerIdentity } from 'node:tls';
import { addressOf, hostPort } from '../../base/net/host-port.ts';
import { machineTimeMs, systemClock } from '../../base/clock.ts';
import { GrpcError, grpcCode, type GrpcCode } from './server.ts';
import type { ClientTls } from './tls.ts';
import { unixPathOf } from './unix-path.ts';

const channelOptions = {
  'grpc.enable_http_proxy': 0, // otherwise grpc-js would use the proxy in `http_proxy`
  'grpc.enable_channelz': 0,
  'grpc.enable_retries': 0,
  'grpc.service_config_disable_resolution': 1,
  // do not share connections, so that a new client does not inherit the reconnect backoff of another one
  'grpc.use_local_subchannel_pool': 1,
  'grpc.initial_reconnect_backoff_ms': 50,
  'grpc.max_reconnect_backoff_ms': 500,
  // drop the connection to a server that hangs, because calls that have timed out stay in its buffer.
  // Go's servers refuse more than one ping in 5 minutes
  'grpc.keepalive_time_ms': 360_000,
  'grpc.keepalive_timeout_ms': 20_000,
  'grpc.max_receive_message_length': 64 * 1024 * 1024,
};

/** grpc-js sends even an IP address as the TLS server name, which Node.js refuses. This option replaces the name. */
export const namedLocalhost = { 'grpc.ssl_target_name_override': 'localhost' };

const asBuffer = (bytes: Uint8Array): Buffer => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
/**
 * grpc-js reports some lost connections as "Call cancelled". Convert that to Unavailable, because
 * callers retry only that code.
 */
const errorOf = ({ code, details }: StatusObject): GrpcError =>
  details === 'Call cancelled'
    ? new GrpcError(grpcCode.unavailable, 'connection lost')
    : new GrpcError(code as number as GrpcCode, details.replace(/\. Resolution note: *$/, ''));

async function connect(url: string, tls: ClientTls | undefined) {
  const loaded = await import('@grpc/grpc-js');
  // grpc-js is a CommonJS module. In a bundle with several chunks, the import has only the default export
  const grpc = 'Client' in (loaded as object) ? loaded : loaded.default;
  const path = unixPathOf(url);
  if (path !== undefined) {
    return { grpc, client: new grpc.Client(`unix:${path}`, grpc.credentials.createInsecure(), channelOptions) };
  }
  const { host, port } = addressOf(url);
  const credentials =
    tls === undefined
      ? grpc.credentials.createInsecure()
      : grpc.credentials.createFromSecureContext(tls.context(), {
          checkServerIdentity: (_name, certificate) => checkServerIdentity(host, certificate),
        });
  const name = tls !== undefined && isIP(host) !== 0 ? namedLocalhost : {};
  return { grpc, client: new grpc.Client(hostPort(host, port), credentials, { ...channelOptions, ...name }) };
}

/**
 * A client of one gRPC server, for calls outside the hot paths. The first call loads @grpc/grpc-js and connects.
 * Failed calls reject with a GrpcError.
 */
export class GrpcJsClient {
  readonly #connect: () => ReturnType<typeof connect>;
  #connection: ReturnType<typeof connect> | undefined;
  /** the running calls, which `close` cancels because grpc-js would let them finish */
  readonly #calls = new Set<{ cancel(): void }>();
  #closed = false;

  /** `url` is `http://h:1`, `https://h:1` or `unix:///run/s.sock`. */
  constructor(url: string, tls?: ClientTls) {
    this.#connect = () => connect(url, tls);
  }

  async unary(
    path: string,
    request: Uint8Array,
    timeoutMs: number,
    metadata: Readonly<Record<string, string>> = {},
  ): Promise<Uint8Array> {
    const { client, grpc } = await this.#connected();
    const headers = new grpc.Metadata();
    for (const [name, value] of Object.entries(metadata)) headers.set(name, value);
    const options = { deadline: machineTimeMs(systemClock) + timeoutMs };
    return new Promise((resolve, reject) => {
      const call = client.makeUnaryRequest(path, asBuffer, asBuffer, request, headers, options, (error, answer) => {
        this.#calls.delete(call);
        if (error === null) resolve(answer!);
        else reject(errorOf(error));
      });
      this.#calls.add(call);
    });
  }

  /** Yields the messages of a streamed response. Ends when `signal` aborts. */
  async *serverStream(
    path: string,
    request: Uint8Array,
    { signal }: { signal: AbortSignal },
  ): AsyncGenerator<Uint8Array> {
    const { client } = await this.#connected();
    const call = client.makeServerStreamRequest(path, asBuffer, asBuffer, request).on('error', () => {});
    const cancel = (): void => call.cancel();
    signal.addEventListener('abort', cancel);
    this.#calls.add(call);
    try {
      if (!signal.aborted) yield* call;
    } catch (error) {
      if (!signal.aborted) throw errorOf(error as StatusObject);
    } finally {
      signal.removeEventListener('abort', cancel);
      this.#calls.delete(call);
      cancel();
    }
  }

  /** Ends all calls. */
  close(): void {
    this.#closed = true;
    for (const call of this.#calls) call.cancel();
    void this.#connection?.then(
      ({ client }) => client.close(),
      () => {},
    );
  }

  async #connected(): ReturnType<typeof connect> {
    const connection = this.#closed ? undefined : await (this.#connection ??= this.#connect());
    if (connection === undefined || this.#closed) throw new GrpcError(grpcCode.cancelled, 'the client is closed');
    return connection;
  }
}
