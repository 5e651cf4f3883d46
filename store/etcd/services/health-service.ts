import { untilAborted } from '../../../base/abort.ts';
import { type Method, type ServerStream, GrpcError, grpcCode } from '../../../wire/grpc/server.ts';
import type {
  HealthCheckRequest,
  HealthCheckResponse,
  HealthListResponse,
} from '../../../wire/proto/etcd-services-types.ts';
import type { Loose } from '../../../wire/proto/load.ts';
import { streaming, unary } from './service.ts';
import type { MemberContext } from '../driver/member-context.ts';
import { type ServingStatuses, servingStatus } from '../driver/serving-status.ts';

type Stream = ServerStream<HealthCheckRequest, Loose<HealthCheckResponse>>;

/** Sends the status now and after each change, until the client cancels. */
async function watch(statuses: ServingStatuses, stream: Stream, { service }: HealthCheckRequest): Promise<void> {
  let lastSent: number | undefined;
  const sendStatus = (): void => {
    const status = statuses.get(service) ?? servingStatus.serviceUnknown;
    if (status === lastSent) return;
    lastSent = status;
    stream.send({ status });
  };
  sendStatus();
  const stop = statuses.onChange(sendStatus);
  await untilAborted(stream.signal);
  stop();
}

/** Like etcd, reports "serving" from the start, even without a leader. `/readyz` is stricter. */
export const healthMethods = (context: MemberContext): Method[] => [
  unary(context, '/grpc.health.v1.Health/Check', ({ service }: HealthCheckRequest) => {
    const status = context.serving.get(service);
    if (status === undefined) throw new GrpcError(grpcCode.notFound, 'unknown service');
    return { status };
  }),
  unary(context, '/grpc.health.v1.Health/List', (): HealthListResponse => {
    const statuses = [...context.serving.all()].map(([name, status]) => [name, { status }] as const);
    return { statuses: Object.fromEntries(statuses) };
  }),
  streaming<HealthCheckRequest, Loose<HealthCheckResponse>>('/grpc.health.v1.Health/Watch', async (stream) => {
    for await (const request of stream.requests) return watch(context.serving, stream, request);
  }),
];
