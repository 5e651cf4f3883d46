import { createServer as createHttpsServer, type Server } from 'node:https';
import { connect, createServer, type Server as NetServer } from 'node:net';
import type { FastifyInstance } from 'fastify';
import { systemClock } from '../../../base/clock.ts';
import { joinSockets, relayOptions } from '../../../base/net/join-sockets.ts';
import type { Log } from '../../../base/log.ts';
import { messageOf } from '../../../base/message-of.ts';
import { metricsContentType } from '../../../base/metrics/metrics-text.ts';
import { processMetrics } from '../../../base/metrics/process-metrics.ts';
import { setTrustingContext } from '../../../base/crypto/trusted-certificates.ts';
import { listenUnix } from '../../../base/net/unix-socket.ts';
import type { LoopMonitor } from '../control-loops/loop-monitor.ts';
import type { ControlLoopTask } from '../control-loops/task.ts';
import type { Layout, ReplicaPlace } from '../../state/layout/layout.ts';
import type { Part } from '../../processes/lifecycle/process-life.ts';
import { renewedPair, servingPair } from '../../state/pki/renewed-pair.ts';
import { MetricsAccess } from './metrics-access.ts';
import { monitoringSocket, type MonitoredPart } from '../../state/layout/monitored-ports.ts';

const renewalCheckMs = 60_000;

export type LoopMonitors = Readonly<Record<ControlLoopTask['loop'], LoopMonitor>>;

export async function routesOf(
  monitor: Pick<LoopMonitor, 'text'>,
  access: Pick<MetricsAccess, 'codeFor'>,
  log: Log,
): Promise<FastifyInstance> {
  const { default: fastify } = await import('fastify');
  const app = fastify();
  app.get('/healthz', () => 'ok');
  app.get('/metrics', async ({ headers }, reply) => {
    const code = await access.codeFor(headers.authorization);
    if (code !== 200) return reply.code(code).send(code === 401 ? 'Unauthorized\n' : 'Forbidden\n');
    return reply.type(metricsContentType).send((await monitor.text()) + processMetrics());
  });
  app.setNotFoundHandler((_request, reply) => reply.code(404).send('404 page not found\n'));
  app.setErrorHandler((error, _request, reply) => {
    log.warn({ error: messageOf(error) }, 'could not answer a request for metrics');
    return reply.code(500).send(`${messageOf(error)}\n`);
  });
  await app.ready();
  return app;
}

/**
 * Serves the metrics of a replica's API server, controller manager and scheduler on unix sockets. relay-metrics.ts
 * makes these sockets reachable from the nodes' network.
 */
export async function serveMetrics(
  layout: Layout,
  replica: ReplicaPlace,
  monitors: LoopMonitors,
  log: Log,
): Promise<Part> {
  const pair = await servingPair(layout, 'apiserver', log);
  const { ca } = await renewedPair(layout, 'apiserver', log, 'ca');
  const access = new MetricsAccess({ servers: [replica.apiUrl], ca }, systemClock);
  const secure = (monitor: LoopMonitor): Server => {
    // create the routes lazily, because most clusters are never scraped
    let routes: Promise<FastifyInstance> | undefined;
    const server = createHttpsServer(pair, (request, response) => {
      void (routes ??= routesOf(monitor, access, log)).then((app) => app.routing(request, response));
    });
    setTrustingContext(server, pair);
    return server;
  };
  const loops = [secure(monitors.controllers), secure(monitors.scheduler)] as const;
  const apiServer = createServer(relayOptions, (client) => {
    joinSockets(client, connect({ host: '127.0.0.1', port: replica.apiPort, ...relayOptions }));
  });
  const servers: readonly (readonly [MonitoredPart, NetServer])[] = [
    ['kube-apiserver', apiServer],
    ['kube-controller-manager', loops[0]],
    ['kube-scheduler', loops[1]],
  ];
  const removals = await Promise.all(
    servers.map(([part, server]) => listenUnix(server, monitoringSocket(layout, replica, part))),
  );
  const cancel = systemClock.every(renewalCheckMs, () => {
    const renewed = pair.renewed();
    if (renewed !== undefined) for (const server of loops) setTrustingContext(server, renewed);
  });
  const stop = async (): Promise<void> => {
    cancel();
    for (const server of loops) server.closeAllConnections();
    for (const [, server] of servers) server.close();
    for (const remove of removals) remove();
  };
  return { name: 'metrics', stop };
}
