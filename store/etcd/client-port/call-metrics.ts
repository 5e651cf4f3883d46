import type { CallCounts, MemberCounts } from '../driver/member-counts.ts';
import { histograms, type Labels, metric } from '../../../base/metrics/metrics-text.ts';

/** the names of gRPC status codes, indexed by code */
const codeNames = [
  'OK', 'Canceled', 'Unknown', 'InvalidArgument', 'DeadlineExceeded', 'NotFound', 'AlreadyExists', 'PermissionDenied',
  'ResourceExhausted', 'FailedPrecondition', 'Aborted', 'OutOfRange', 'Unimplemented', 'Internal', 'Unavailable',
  'DataLoss', 'Unauthenticated',
]; // prettier-ignore

function labelsOf({ path, kind }: CallCounts): Labels {
  const [, service = '', method = ''] = path.split('/');
  return { grpc_method: method, grpc_service: service, grpc_type: kind.replace('-', '_') };
}

/** Metrics with the names of go-grpc-prometheus, which etcd uses. */
export function callMetrics({ calls, healthChecks, probes }: MemberCounts): string {
  const started = calls.map((counts) => [labelsOf(counts), counts.started] as const);
  const handled = calls.flatMap((counts) =>
    counts.handled.flatMap((count, code) =>
      code === 0 || count > 0 ? [[{ grpc_code: codeNames[code] ?? '', ...labelsOf(counts) }, count] as const] : [],
    ),
  );
  const checks = [...probes];
  return [
    metric('grpc_server_started_total', 'counter', 'Calls started.', started),
    metric('grpc_server_handled_total', 'counter', 'Calls that have ended, by their outcome.', handled),
    histograms(
      'grpc_server_handling_seconds',
      'Time that unary calls took.',
      calls.filter(({ durations }) => durations.count > 0).map((counts) => [labelsOf(counts), counts.durations]),
    ),
    metric('etcd_server_health_success', 'counter', 'Successful /health checks.', [[{}, healthChecks.good]]),
    metric('etcd_server_health_failures', 'counter', 'Failed /health checks.', [[{}, healthChecks.bad]]),
    metric(
      'etcd_server_healthcheck',
      'gauge',
      'The last result of each health check. 1: success.',
      checks.map(({ kind, name, last }) => [{ type: kind, name }, Number(last)] as const),
    ),
    metric(
      'etcd_server_healthchecks_total',
      'counter',
      'Health checks, by result.',
      checks.flatMap(({ kind, name, good, bad }) => [
        [{ type: kind, name, status: 'success' }, good] as const,
        [{ type: kind, name, status: 'error' }, bad] as const,
      ]),
    ),
  ].join('');
}
