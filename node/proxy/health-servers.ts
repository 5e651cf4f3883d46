/**
 * Serves each Service's `healthCheckNodePort`, which tells load balancers whether this node has endpoints of that
 * Service.
 */
import { createServer, type Server } from 'node:http';
import type { Service } from '../../api/types/core-v1.ts';
import { systemClock, type Clock } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import { isProxied } from './service-addresses.ts';

export interface ServiceHealth {
  readonly namespace: string;
  readonly name: string;
  /** the number of ready endpoints on this node */
  readonly localEndpoints: number;
}

/** Returns undefined if the Service has no health port, or if another proxy serves it. */
export function healthPortOf(service: Service): number | undefined {
  const { type, externalTrafficPolicy, healthCheckNodePort } = service.spec ?? {};
  return isProxied(service) && type === 'LoadBalancer' && externalTrafficPolicy === 'Local'
    ? healthCheckNodePort
    : undefined;
}

const listenRetryMs = 2000;

interface Open {
  readonly server: Server;
  health: ServiceHealth;
  readonly cancelRetry: () => void;
}

function listen(port: number, health: ServiceHealth, log: Log, clock: Clock): Open {
  const server = createServer((_request, response) => {
    const { namespace, name, localEndpoints } = open.health;
    const body = JSON.stringify({ service: { namespace, name }, localEndpoints, serviceProxyHealthy: true });
    response.writeHead(localEndpoints > 0 ? 200 : 503, {
      'content-type': 'application/json',
      'x-content-type-options': 'nosniff',
      'x-load-balancing-endpoint-weight': String(localEndpoints),
    });
    response.end(body);
  });
  const cancelRetry = clock.every(listenRetryMs, () => server.listen(port));
  const open: Open = { server, health, cancelRetry };
  server.once('error', (error) =>
    log.warn(
      { port, service: `${health.namespace}/${health.name}`, error: error.message },
      'cannot serve health checks',
    ),
  );
  server.on('error', () => {}); // failed retries are not logged
  server.once('listening', cancelRetry).listen(port);
  return open;
}

export class HealthServers {
  readonly #log: Log;
  readonly #clock: Clock;
  readonly #open = new Map<number, Open>();

  constructor(log: Log, clock: Clock = systemClock) {
    this.#log = log;
    this.#clock = clock;
  }

  /** Opens or updates the `wanted` health ports, and closes the other ones. */
  set(wanted: ReadonlyMap<number, ServiceHealth>): void {
    for (const [port, { server, cancelRetry }] of this.#open) {
      if (wanted.has(port)) continue;
      this.#open.delete(port);
      cancelRetry();
      server.close();
      server.closeAllConnections();
    }
    for (const [port, health] of wanted) {
      const open = this.#open.get(port);
      if (open === undefined) this.#open.set(port, listen(port, health, this.#log, this.#clock));
      else open.health = health;
    }
  }

  stop(): void {
    this.set(new Map());
  }
}

/**
 * Serves `/healthz` at an address such as `0.0.0.0:10256`. Load balancers send traffic to nodes that answer 200.
 * Returns a function that closes the port.
 */
export async function serveHealth(address: string, started: Promise<void>): Promise<() => void> {
  let isReady = false;
  void started.then(() => (isReady = true));
  const server = createServer((request, response) => {
    const isKnown = request.url === '/healthz' || request.url === '/livez';
    response.writeHead(!isKnown ? 404 : isReady ? 200 : 503, { 'content-type': 'application/json' });
    response.end(isKnown ? JSON.stringify({ nodeEligible: isReady }) : '');
  });
  return listenAt(server, address);
}

/** Listens on an address such as `0.0.0.0:10256`. Returns a function that closes the port. */
export async function listenAt(server: Server, address: string): Promise<() => void> {
  const [, host = '', port] = /^\[?(.*?)\]?:(\d+)$/.exec(address) ?? [];
  if (port === undefined) throw new Error(`cannot listen on ${address}: it has no port`);
  await new Promise<void>((resolve, reject) => {
    server.once('error', (error) => reject(new Error(`cannot listen on ${address}: ${error.message}`)));
    server.listen({ host, port: Number(port) }, resolve);
  });
  return () => {
    server.close();
    server.closeAllConnections();
  };
}
