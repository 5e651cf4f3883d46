import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { UserError } from '../../base/user-error.ts';
import { GrpcClient } from '../../wire/grpc/frames/grpc-client.ts';
import { type ClientTls, pemTls } from '../../wire/grpc/tls.ts';
import { readPair } from '../state/pki/cluster-pki.ts';
import type { Layout, ReplicaPlace } from '../state/layout/layout.ts';

/** Throws on a machine without a replica, which has no certificate for the store. */
export function refuseWorker({ replicas }: Layout): void {
  if (replicas.length > 0) return;
  throw new UserError(
    'this machine has no replica, and so no access to the store. Run the command on a machine with one',
  );
}

/** Returns the URL of a replica's store member, and the API server's certificate for it. */
export function memberEndpoint(layout: Layout, { clientPort }: ReplicaPlace): [url: string, tls: ClientTls] {
  refuseWorker(layout);
  const { pkiDir } = layout;
  const ca = readFileSync(join(pkiDir, 'etcd-ca.crt'), 'utf8');
  return [`https://127.0.0.1:${clientPort}`, pemTls({ ca, ...readPair(pkiDir, 'apiserver-etcd-client') })];
}

/**
 * Calls a replica's store member with our own client, which loads quickly enough for `up` and `status`.
 * Rejects with a GrpcError.
 */
export async function callMember<T>(
  layout: Layout,
  replica: ReplicaPlace,
  call: (client: GrpcClient) => Promise<T>,
): Promise<T> {
  const client = new GrpcClient(...memberEndpoint(layout, replica));
  try {
    return await call(client);
  } finally {
    client.close();
  }
}
