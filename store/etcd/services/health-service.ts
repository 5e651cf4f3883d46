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

type Stream = ServerStream<HealthCheckRequest, Loose<HealthCheckResponse>>;

/** https://github.com/grpc/grpc/blob/master/doc/health-checking.md */
const servingStatus = { serving: 1, notServing: 2, serviceUnknown: 3 } as const;

/** As in etcd, the only service name is '', which means the whole server. */
function statusOf({ leaving }: MemberContext, service: string): number {
  if (service !== '') return servingStatus.serviceUnknown;
  return leaving.aborted ? servingStatus.notServing : servingStatus.serving;
}

/** Sends the status now and when it changes, until the client cancels. */
async function watch(context: MemberContext, stream: Stream, { service }: HealthCheckRequest): Promise<void> {
  const sendStatus = (): void => void stream.send({ status: statusOf(context, service) });
  sendStatus();
  if (service === '') context.leaving.addEventListener('abort', sendStatus);
  await untilAborted(stream.signal);
  context.leaving.removeEventListener('abort', sendStatus);
}

/** Like etcd, reports "serving" from the start, even without a leader. `/readyz` is stricter. */
export const healthMethods = (context: MemberContext): Method[] => [
  unary(context, '/grpc.health.v1.Health/Check', ({ service }: HealthCheckRequest) => {
    const status = statusOf(context, service);
    if (status === servingStatus.serviceUnknown) throw new GrpcError(grpcCode.notFound, 'unknown service');
    return { status };
  }),
  unary(context, '/grpc.health.v1.Health/List', (): HealthListResponse => ({
    statuses: { '': { status: statusOf(context, '') } },
  })),
  streaming<HealthCheckRequest, Loose<HealthCheckResponse>>('/grpc.health.v1.Health/Watch', async (stream) => {
    for await (const request of stream.requests) return watch(context, stream, request);
  }),
];
