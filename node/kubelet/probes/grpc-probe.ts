import { messageOf } from '../../../client/api-errors.ts';
import { GrpcClient } from '../../../wire/grpc/frames/grpc-client.ts';
import { GrpcError, grpcCode } from '../../../wire/grpc/server.ts';
import { loadProto } from '../../../wire/proto/load.ts';
import type { ProbeOutcome } from './probe-outcome.ts';

/** https://github.com/grpc/grpc/blob/master/doc/health-checking.md */
const health = loadProto(`
syntax = "proto3";
package grpc.health.v1;
service Health { rpc Check(HealthCheckRequest) returns (HealthCheckResponse); }
message HealthCheckRequest { string service = 1; }
message HealthCheckResponse {
  enum ServingStatus { UNKNOWN = 0; SERVING = 1; NOT_SERVING = 2; SERVICE_UNKNOWN = 3; }
  ServingStatus status = 1;
}
`);
const path = '/grpc.health.v1.Health/Check';
const statuses = ['UNKNOWN', 'SERVING', 'NOT_SERVING', 'SERVICE_UNKNOWN'];
const serving = 1;

function failureOf(error: unknown, timeoutMs: number): string {
  const code = error instanceof GrpcError ? error.code : undefined;
  if (code === grpcCode.unimplemented) {
    return `error: this server does not implement the grpc health protocol (grpc.health.v1.Health): ${messageOf(error)}`;
  }
  if (code === grpcCode.deadlineExceeded) return `timeout: health rpc did not complete within ${timeoutMs / 1000}s`;
  return `error: health rpc failed: ${messageOf(error)}`;
}

/** Asks a server for the health of a service; '' means the whole server. */
export async function probeGrpc(address: string, service: string, timeoutMs: number): Promise<ProbeOutcome> {
  const method = health.methods.get(path);
  if (method === undefined) throw new Error(`${path} is not defined`);
  const client = new GrpcClient(`http://${address}`);
  try {
    const answer = await client.unary(path, method.request.encode({ service }), timeoutMs);
    const { status } = method.response.decode(answer) as { status: number };
    if (status === serving) return { success: true, output: '' };
    return { success: false, output: `service unhealthy (responded with "${statuses[status] ?? status}")` };
  } catch (error) {
    return { success: false, output: failureOf(error, timeoutMs) };
  } finally {
    client.close();
  }
}
