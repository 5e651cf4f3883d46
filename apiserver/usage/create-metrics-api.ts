import type { Clock } from '../../base/clock.ts';
import type { KubeletConnections } from '../kubelet/kubelet-connections.ts';
import { MetricsApi, type MetricsApiOptions } from './metrics-api.ts';
import { NodeReadings } from './node-readings.ts';
import { readKubelet } from './read-kubelet.ts';
import { UsageReader, type UsageReaderOptions } from './usage-reader.ts';

export interface MetricsApiParts extends Omit<MetricsApiOptions, 'usage' | 'store'> {
  readonly store: UsageReaderOptions['store'];
  readonly kubelets: KubeletConnections;
  readonly clock: Clock;
}

export function createMetricsApi({ kubelets, ...options }: MetricsApiParts): MetricsApi {
  const { store, clock } = options;
  const readings = new NodeReadings({ read: (node) => readKubelet(kubelets, node, clock), clock });
  return new MetricsApi({ ...options, usage: new UsageReader({ store, readings, clock }) });
}
