/** The gRPC server implementations that can serve a client port: our own (`lean`), or @grpc/grpc-js. */
export const grpcServers = ['lean', 'grpc-js'] as const;
export type GrpcServerName = (typeof grpcServers)[number];

/**
 * Reads the choice from ETCD_GRPC_SERVER, for processes that have no flag for it, such as the replicas of `kuorum up`.
 * Throws for an unknown name.
 */
export function grpcServerFrom(environment: Readonly<Record<string, string | undefined>>): GrpcServerName {
  const name = environment['ETCD_GRPC_SERVER'] ?? grpcServers[0];
  const known = grpcServers.find((one) => one === name);
  if (known === undefined) throw new Error(`ETCD_GRPC_SERVER is ${name}: expected one of ${grpcServers.join(', ')}`);
  return known;
}
