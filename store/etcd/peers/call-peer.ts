import { GrpcClient } from '../../../wire/grpc/frames/grpc-client.ts';
import { clientTls } from '../../../wire/grpc/tls.ts';
import { dialUrl } from '../../../raft/runtime/transport/dial-url.ts';
import type { TlsFiles } from '../../../raft/runtime/types.ts';
import type { CallPeer } from '../driver/ask-peer.ts';

/** Returns a function that calls a peer. It opens a new connection each time, because these calls are rare. */
export const callPeerOver =
  (tls: TlsFiles | undefined): CallPeer =>
  async (url, path, request, timeoutMs) => {
    const client = new GrpcClient(dialUrl(url), tls && clientTls(tls));
    try {
      const answer = await client.unary(path, Buffer.from(JSON.stringify(request)), timeoutMs);
      return JSON.parse(Buffer.from(answer).toString()) as object;
    } finally {
      client.close();
    }
  };
