import type { Auth } from './auth.ts';
import { sendStatus } from './endpoints/answer.ts';
import type { EndpointServices } from './endpoints/resource-request.ts';
import type { ChangeGate } from './change-gate.ts';
import type { ApiServerMetrics } from './health/metrics.ts';
import type { HealthCheck } from './health/health-check.ts';
import type { ResourceCatalog } from './registry/catalog.ts';
import { onlyEnabled, memoizedConcat, type enablement } from './registry/enablement.ts';
import type { Fairness } from './flowcontrol/fairness.ts';
import type { Aggregator } from './aggregation/aggregator.ts';
import type { ObjectStore } from './objects/object-store.ts';
import type { Log } from '../base/log.ts';
import { statusErrorOf } from './request/error-status.ts';
import { isLongRunning } from './request/long-running.ts';
import type { RequestContext } from './request/request-context.ts';
import type { HttpReply } from './transport/http-reply.ts';
import { dispatcher, catchUp } from './dispatch.ts';
import { requestDeadline } from './request/request-deadline.ts';
import { componentStatuses } from './health/component-statuses.ts';
import { systemClock, sleep } from '../base/clock.ts';
import { discoveryRoutes } from './discovery/discovery-routes.ts';
import type { Served } from './discovery/resource-lists.ts';
import { openApiRoutes } from './openapi/openapi-routes.ts';
import { healthRoutes } from './health/health-routes.ts';
import { versionRoutes } from './discovery/version.ts';
import type { ApiServerOptions } from './server-options.ts';
import { HttpServer } from './transport/http-server.ts';
import { createMetricsApi } from './usage/create-metrics-api.ts';
import { metricsGroup } from './usage/metrics-resources.ts';
import { isKnown } from './authentication/authentication-stage.ts';

const none: Served = [];

/** The dependencies of the request handler. */
export interface Routing {
  readonly auth: Auth;
  readonly services: EndpointServices;
  readonly metrics: ApiServerMetrics;
  readonly checks: readonly HealthCheck[];
  readonly serverAddress: string;
  readonly options: Pick<ApiServerOptions, 'strictTransportSecurity' | 'emulatedMinor'>;
  readonly catalog: ResourceCatalog;
  readonly enables: ReturnType<typeof enablement>;
  readonly fairness: Fairness;
  readonly gate: ChangeGate;
  readonly aggregator: Aggregator;
  readonly objects: ObjectStore;
  readonly requestTimeoutMs: number;
  readonly log: Log;
}

/** Sends the error to the client as a Status. Internal errors are also logged. */
function refuse(ctx: RequestContext, error: unknown, log: Log): void {
  const status = statusErrorOf(error);
  if (status.reason === 'InternalError') {
    // a client ends a log or a proxied stream by disconnecting, which aborts our call to the other server
    const level = isLongRunning(ctx.info) && ctx.signal.aborted ? 'debug' : 'error';
    log[level]({ err: error, verb: ctx.info.verb, path: ctx.info.path, requestId: ctx.requestId }, 'request failed');
  }
  if (ctx.reply.sent) return;
  try {
    sendStatus(ctx, status.status);
  } catch (failure) {
    // only log the failure: no caller would catch it, so throwing would end the process
    log.error({ err: failure, requestId: ctx.requestId }, 'could not send an error response');
  }
}

/** Creates the request handler. It answers every request: a thrown error becomes a Status response. */
function createHandler(routing: Routing): (ctx: RequestContext, reply: HttpReply) => Promise<void> {
  const { auth, services, metrics, checks, serverAddress, catalog, enables, fairness, gate, aggregator, log } = routing;
  const shown = onlyEnabled(() => catalog.served, enables);
  const measured =
    services.kubelets &&
    createMetricsApi({
      store: routing.objects,
      kubelets: services.kubelets,
      printer: services.printer,
      clock: services.clock,
      isClaimed: () => aggregator.claims(metricsGroup),
      enables,
    });
  const local = memoizedConcat(shown, () => measured?.served ?? none);
  const discovered = (): Served => aggregator.discovered(local());
  const dispatch = dispatcher({
    stages: [requestDeadline(routing.requestTimeoutMs), ...auth.stages, gate.stage],
    reviews: auth.reviews,
    computed: [componentStatuses({ store: routing.objects, checks, nowMs: () => systemClock.nowMs() })],
    services,
    catalog,
    enables,
    aggregator,
    ...(measured && { metrics: measured }),
    routes: [
      ...discoveryRoutes({ served: discovered, catchUp: () => catchUp(catalog), serverAddress }),
      ...openApiRoutes({
        served: shown,
        elsewhere: () => aggregator.openApiPaths(),
        catchUp: () => catalog.catchUp(),
      }),
      ...healthRoutes({ checks: () => checks, log, sleep: (ms, signal) => sleep(ms, systemClock, signal) }),
      ...versionRoutes(routing.options.emulatedMinor),
      ...metrics.routes(),
      ...fairness.routes,
      ...gate.routes,
      ...(auth.serviceAccountTokens?.routes() ?? []),
    ],
  });
  const { strictTransportSecurity } = routing.options;
  return async (ctx, reply) => {
    const series = metrics.began(ctx);
    if (strictTransportSecurity !== undefined) reply.header('strict-transport-security', strictTransportSecurity);
    try {
      await dispatch(ctx);
    } catch (error) {
      refuse(ctx, error, log);
    }
    metrics.ended(series, ctx, reply.code, systemClock.monotonicMs() - ctx.startedMs, reply.bytes);
  };
}

export function createHttpServer(options: ApiServerOptions, host: string, log: Log, routing: Routing): HttpServer {
  return new HttpServer({
    host,
    port: options.securePort,
    tls: options.tls,
    ...(options.streamsPerConnection !== undefined && { streamsPerConnection: options.streamsPerConnection }),
    ...(options.goawayChance !== undefined && { goawayChance: options.goawayChance }),
    takingTimeoutMs: routing.requestTimeoutMs,
    authorities: [options.clientCa, options.requestHeader?.clientCa].filter((pem) => pem !== undefined),
    log,
    knows: (ctx) => isKnown(routing.auth.authenticators, ctx),
    handle: createHandler(routing),
    refuse: (ctx, error) => refuse(ctx, error, log),
  });
}
