/** Measures how fast changes to Services take effect, with kube-proxy's metric names. */
import { createServer } from 'node:http';
import { triggerAnnotation } from '../../api/meta/annotations.ts';
import type { EndpointSlice } from '../../api/types/discovery-v1.ts';
import { DurationHistogram } from '../../base/metrics/duration-histogram.ts';
import { histogram, metric, metricsContentType } from '../../base/metrics/metrics-text.ts';
import { listenAt } from './health-servers.ts';

/** Each sync measures the latency of at most this many changes. */
const pendingMax = 1_000;

export class ProxyMetrics {
  readonly #duration = new DurationHistogram(Array.from({ length: 15 }, (_, i) => 0.001 * 2 ** i));
  readonly #latency = new DurationHistogram([0.25, 0.5, 1, 2, 3, 4, 5, 10, 20, 30, 60, 120, 300]);
  #lastMs = 0;
  /** the trigger times, from the EndpointSlices' annotation, of the changes that are not in effect yet */
  #pending: number[] = [];

  changed({ metadata }: EndpointSlice): void {
    const ms = Date.parse(metadata?.annotations?.[triggerAnnotation] ?? '');
    if (!Number.isNaN(ms) && this.#pending.length < pendingMax) this.#pending.push(ms);
  }

  /** Call this when the rules are in effect. */
  synced(tookMs: number, nowMs: number): void {
    this.#duration.observe(tookMs);
    this.#lastMs = nowMs;
    for (const ms of this.#pending) this.#latency.observe(Math.max(0, nowMs - ms));
    this.#pending = [];
  }

  text(): string {
    return [
      histogram('kubeproxy_sync_proxy_rules_duration_seconds', 'SyncProxyRules latency in seconds', this.#duration),
      histogram(
        'kubeproxy_network_programming_duration_seconds',
        'In Cluster Network Programming Latency in seconds',
        this.#latency,
      ),
      metric(
        'kubeproxy_sync_proxy_rules_last_timestamp_seconds',
        'gauge',
        'The last time proxy rules were successfully synced',
        [[{}, this.#lastMs / 1_000]],
      ),
    ].join('');
  }
}

/** Serves `/metrics`, `/healthz` and `/proxyMode` as kube-proxy does. Returns a function that closes the port. */
export async function serveMetrics(address: string, metrics: ProxyMetrics, mode: () => string): Promise<() => void> {
  const texts: Readonly<Record<string, () => string>> = {
    '/metrics': () => metrics.text(),
    '/healthz': () => 'ok',
    '/proxyMode': mode,
  };
  const server = createServer((request, response) => {
    const text = texts[request.url?.split('?')[0] ?? ''];
    if (text === undefined) {
      response.writeHead(404).end();
      return;
    }
    const type = request.url?.startsWith('/metrics') ? metricsContentType : 'text/plain; charset=utf-8';
    response.writeHead(200, { 'content-type': type }).end(text());
  });
  return listenAt(server, address);
}
