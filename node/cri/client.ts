import { GrpcJsClient } from '../../wire/grpc/grpc-js-client.ts';
import { GrpcClient } from '../../wire/grpc/frames/grpc-client.ts';
import { criMethods, type CriMethod } from './codec.ts';
import type { ContainerEvent, CriMethodName, CriMethods } from './types.ts';

const defaultTimeoutMs = 120_000;

/** A CRI v1 runtime behind a unix socket: the embedded one, containerd, CRI-O. Failed calls reject with GrpcError. */
export interface CriClient {
  readonly endpoint: string;
  call<M extends CriMethodName>(
    method: M,
    request: CriMethods[M][0],
    options?: { timeoutMs?: number },
  ): Promise<CriMethods[M][1]>;
  /** Rejects with Unimplemented if the runtime has no event stream. Ends when `signal` aborts. */
  events(signal: AbortSignal): AsyncIterable<ContainerEvent>;
  close(): void;
}

function methodNamed(name: string): CriMethod {
  const method = criMethods().get(name);
  if (method === undefined) throw new Error(`runtime.v1 has no method ${name}`);
  return method;
}

/**
 * `endpoint` is a URL such as `unix:///run/containerd/containerd.sock`. The client connects on first use, and
 * reconnects if the connection is lost. `ownClient` selects our own gRPC client instead of grpc-js. Use it for
 * calls during startup, because grpc-js is slow to load.
 */
export function createCriClient(
  endpoint: string,
  options: { timeoutMs?: number; ownClient?: boolean } = {},
): CriClient {
  const client = options.ownClient ? new GrpcClient(endpoint) : new GrpcJsClient(endpoint);
  return {
    endpoint,
    async call(name, request, callOptions) {
      const method = methodNamed(name);
      const timeoutMs = callOptions?.timeoutMs ?? options.timeoutMs ?? defaultTimeoutMs;
      const answer = await client.unary(method.path, method.request.encode(request), timeoutMs);
      return method.response.decode(answer) as CriMethods[typeof name][1];
    },
    async *events(signal) {
      const { path, request, response } = methodNamed('GetContainerEvents');
      for await (const bytes of client.serverStream(path, request.encode({}), { signal })) {
        yield response.decode(bytes) as ContainerEvent;
      }
    },
    close: () => client.close(),
  };
}
