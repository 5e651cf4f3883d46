/** Calls to one member's etcd API. A failed call rejects with a GrpcError, and is not retried. */
import type { GrpcClient } from '../../../wire/grpc/frames/grpc-client.ts';
import type { ProtoMethod } from '../../../wire/proto/load.ts';
import { etcd } from '../state-machine/command.ts';

export type Metadata = Readonly<Record<string, string>>;

/** Looks up a gRPC method by a name such as `KV/Range`. */
export function methodOf(method: string): ProtoMethod {
  const found = etcd.methods.get(`/etcdserverpb.${method}`);
  if (found === undefined) throw new Error(`etcd has no method ${method}`);
  return found;
}

export async function callEtcd<Res>(
  client: Pick<GrpcClient, 'unary'>,
  method: string,
  message: object,
  timeoutMs: number,
  metadata?: Metadata,
): Promise<Res> {
  const { path, request, response } = methodOf(method);
  return response.decode(await client.unary(path, request.encode(message), timeoutMs, metadata)) as Res;
}

/** Yields the messages of a streamed response. The member sends them only as fast as they are read. */
export async function* streamFromEtcd<Res>(
  client: GrpcClient,
  method: string,
  message: object,
  options: { readonly metadata?: Metadata; readonly signal?: AbortSignal },
): AsyncGenerator<Res, void, undefined> {
  const { path, request, response } = methodOf(method);
  for await (const bytes of client.serverStream(path, request.encode(message), options)) {
    yield response.decode(bytes) as Res;
  }
}
