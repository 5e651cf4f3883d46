import { sleep, systemClock } from '../../../base/clock.ts';
import { GrpcClient } from '../../../wire/grpc/frames/grpc-client.ts';
import { clientTls } from '../../../wire/grpc/tls.ts';
import { dialUrl } from '../../../raft/runtime/transport/dial-url.ts';
import type { TlsFiles } from '../../../raft/runtime/types.ts';
import { jsonCodec, type CallPeer } from '../driver/ask-peer.ts';

/** A connection takes new calls for this long. It is short, so that a connection that has died needs no detection. */
const reuseMs = 1_000;

interface Connection {
  readonly client: GrpcClient;
  readonly calls: Set<Promise<unknown>>;
}

/**
 * Returns a function that calls a peer. Until `reuseUntil` aborts, calls in quick succession share a connection.
 * Without it, each call has its own.
 */
export function callPeerOver(tls: TlsFiles | undefined, reuseUntil = AbortSignal.abort()): CallPeer {
  const connections = new Map<string, Connection>();
  const retire = async (url: string, { client, calls }: Connection): Promise<void> => {
    await sleep(reuseMs, systemClock, reuseUntil).catch(() => {});
    connections.delete(url);
    await Promise.allSettled(calls);
    client.close();
  };
  return async (url, path, request, timeoutMs) => {
    let connection = connections.get(url);
    if (connection === undefined) {
      connection = { client: new GrpcClient(dialUrl(url), tls && clientTls(tls)), calls: new Set() };
      connections.set(url, connection);
      void retire(url, connection);
    }
    const { client, calls } = connection;
    const call = client.unary(path, jsonCodec.encode(request), timeoutMs);
    calls.add(call);
    return jsonCodec.decode(await call.finally(() => calls.delete(call))) as object;
  };
}
