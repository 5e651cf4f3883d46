import { GrpcError, grpcCode } from '../../wire/grpc/server.ts';

/** The kubectl command for each of these CRI methods. */
const streamed: Readonly<Record<string, string>> = {
  Exec: 'exec',
  ExecSync: 'exec',
  Attach: 'attach',
  PortForward: 'port-forward',
};

/** Returns the error for a CRI method that the simulator cannot serve, because it runs no real processes. */
export function unsupported(name: string): GrpcError {
  const what = streamed[name];
  const why =
    what === undefined
      ? `${name} is not supported by the embedded runtime`
      : // the message must contain no colon, because SPDY clients try to parse it as YAML
        `${what} is not supported, as the embedded runtime simulates containers and runs nothing`;
  return new GrpcError(grpcCode.unimplemented, why);
}
