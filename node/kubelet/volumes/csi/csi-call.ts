import { GrpcJsClient } from '../../../../wire/grpc/grpc-js-client.ts';
import { csiMethod, type CsiCalls } from './csi-proto.ts';

/** Long enough for drivers to format and mount a disk. */
const driverTimeoutMs = 120_000;
/** Drivers register one after another, so one that hangs delays the others by this time. */
const registrationTimeoutMs = 10_000;

/** Makes one call to a driver's unix socket, without retries. Rejects with a GrpcError. */
export async function csiCall<M extends keyof CsiCalls>(
  socket: string,
  path: M,
  request: CsiCalls[M][0],
): Promise<CsiCalls[M][1]> {
  const method = csiMethod(path);
  if (method === undefined) throw new Error(`${path} is not defined`);
  const timeoutMs = path.startsWith('/pluginregistration.') ? registrationTimeoutMs : driverTimeoutMs;
  const client = new GrpcJsClient(`unix://${socket}`);
  try {
    return method.response.decode(
      await client.unary(path, method.request.encode(request), timeoutMs),
    ) as CsiCalls[M][1];
  } finally {
    client.close();
  }
}
