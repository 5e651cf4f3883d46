import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { GrpcClient } from '../../wire/grpc/frames/grpc-client.ts';
import { pemTls } from '../../wire/grpc/tls.ts';
import { readPair } from '../pki/cluster-pki.ts';
import type { Layout, ReplicaPlace } from '../layout/layout.ts';

/** Calls a replica's store member, with the API server's certificate. Rejects with a GrpcError. */
export async function callMember<T>(
  { pkiDir }: Layout,
  { clientPort }: ReplicaPlace,
  call: (client: GrpcClient) => Promise<T>,
): Promise<T> {
  const ca = readFileSync(join(pkiDir, 'etcd-ca.crt'), 'utf8');
  const client = new GrpcClient(
    `https://127.0.0.1:${clientPort}`,
    pemTls({ ca, ...readPair(pkiDir, 'apiserver-etcd-client') }),
  );
  try {
    return await call(client);
  } finally {
    client.close();
  }
}
