import type { Pod } from '../../api/types/core-v1.ts';
import type { Clock } from '../../base/clock.ts';
import { metric } from '../../base/metrics/metrics-text.ts';
import type { ClientMetrics } from '../../client/client-metrics.ts';
import type { CriClient } from '../cri/client.ts';
import type { KubeletSettings } from './configuration/fields.ts';
import { shownSettings } from './configuration/read-configuration.ts';
import type { Machine } from './node/machine.ts';
import type { KubeletActivity } from './metrics/activity.ts';
import { cadvisorMetrics } from './metrics/cadvisor-metrics.ts';
import { kubeletMetrics, probeMetrics } from './metrics/kubelet-metrics.ts';
import { namesIn, runtimeMetrics } from './metrics/runtime-metrics.ts';
import { resourceMetrics } from './metrics/resource-metrics.ts';
import type { Summary } from './stats/summary-types.ts';
import type { UsageReader } from './stats/usage-reader.ts';

export interface KubeletReportsOptions {
  readonly nodeName: string;
  readonly clock: Clock;
  readonly machine: Machine;
  readonly settings: KubeletSettings;
  readonly activity: KubeletActivity;
  readonly usage: UsageReader;
  readonly cri: Pick<CriClient, 'call'>;
  /** the kubelet's own requests to API servers */
  readonly requests?: ClientMetrics;
  readonly pods: () => readonly Pod[];
}

/** Reports the state of the kubelet, its node and its pods. */
export class KubeletReports {
  readonly #options: KubeletReportsOptions;
  #healthChecks = 0;

  constructor(options: KubeletReportsOptions) {
    this.#options = options;
  }

  summary(onlyCpuAndMemory: boolean): Promise<Summary> {
    const { usage } = this.#options;
    return onlyCpuAndMemory ? usage.cpuAndMemory() : usage.summary();
  }

  configuration(): Record<string, unknown> {
    return shownSettings(this.#options.settings);
  }

  async resourceMetrics(): Promise<string> {
    return resourceMetrics(await this.#options.usage.cpuAndMemory().catch(() => undefined));
  }

  async cadvisorMetrics(): Promise<string> {
    const { usage, pods, machine, clock, cri } = this.#options;
    const summary = await usage.summary();
    const text = cadvisorMetrics({ summary, pods: pods(), machine, nowMs: clock.nowMs() });
    return text + (await runtimeMetrics(cri, namesIn(text)));
  }

  async kubeletMetrics(): Promise<string> {
    const { nodeName, activity, usage, pods } = this.#options;
    const summary = await usage.summary().catch(() => undefined);
    const text = kubeletMetrics({ nodeName, activity, pods: pods(), summary });
    return text + (this.#options.requests?.text() ?? '');
  }

  countHealthCheck(): void {
    this.#healthChecks++;
  }

  /** Returns the health check metrics. The only check is `ping`, which passes whenever the kubelet answers. */
  healthMetrics(): string {
    const check = { name: 'ping', type: 'healthz' };
    return (
      metric('kubernetes_healthcheck', 'gauge', 'The result of a health check.', [[check, 1]]) +
      metric('kubernetes_healthchecks_total', 'counter', 'The results of all health checks.', [
        [{ ...check, status: 'success' }, this.#healthChecks],
      ])
    );
  }

  probeMetrics(): string {
    return probeMetrics(this.#options.activity);
  }
}
