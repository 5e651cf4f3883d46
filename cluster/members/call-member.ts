import { UserError } from '../../base/user-error.ts';
import { GrpcClient } from '../../wire/grpc/frames/grpc-client.ts';
import { type ClientTls, pemTls } from '../../wire/grpc/tls.ts';
import { readPair, readPkiFile } from '../state/pki/pem-files.ts';
import type { Layout, ReplicaPlace } from '../state/layout/layout.ts';

/** Throws if this machine has no replica. Such a machine has no client certificate for the store. */
export function refuseWorker({ replicas }: Layout): void {
  if (replicas.length > 0) return;
  throw new UserError(
    'this machine has no replica, and so no access to the store. Run the command on a machine with one',
  );
}

/** Returns the URL of a replica's store member, and the client certificate that the API server uses for the store. */
export function memberEndpoint(layout: Layout, { clientPort }: ReplicaPlace): [url: string, tls: ClientTls] {
  refuseWorker(layout);
  const { pkiDir } = layout;
  const ca = readPkiFile(pkiDir, 'etcd-ca.crt');
  return [`https://127.0.0.1:${clientPort}`, pemTls({ ca, ...readPair(pkiDir, 'apiserver-etcd-client') })];
}

/**
 * Calls a replica's store member with Kuorum's own gRPC client, which loads quickly enough for `up` and `status`.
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
