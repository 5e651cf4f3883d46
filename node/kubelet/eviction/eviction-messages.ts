import { formatQuantity, quantityOf, unitsOf } from '../../../api/meta/quantity.ts';
import { mainAndSidecars, containerNamed } from '../../../api/pods/containers.ts';
import { podQuantities } from '../../../api/pods/pod-quantities.ts';
import { amountOf } from '../../../api/pods/pod-resources.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import type { ContainerStats } from '../stats/summary-types.ts';
import type { Observations } from './observations.ts';
import { isCritical, type Candidate } from './rank-pods.ts';
import { amountIn, signals, type Threshold } from './thresholds.ts';

/** Returns a quantity in Kubernetes' format: `1536Ki`, `2Gi`. */
const binaryQuantity = (amount: number): string => formatQuantity(quantityOf(BigInt(Math.floor(amount)), 'BinarySI'));

function usedBy(container: ContainerStats, resource: string): number | undefined {
  if (resource === 'memory') return container.memory?.workingSetBytes;
  if (resource !== 'ephemeral-storage') return undefined;
  return (container.rootfs?.usedBytes ?? 0) + (container.logs?.usedBytes ?? 0);
}

/** Returns the eviction message with Kubernetes' exact wording, because programs parse it. */
export function evictionMessage(
  { pod, stats }: Candidate,
  { signal, value }: Threshold,
  observations: Observations,
): string {
  const { resource } = signals[signal];
  const found = observations[signal];
  const parts = [`The node was low on resource: ${resource}. `];
  if (found) {
    const quantity = 'text' in value ? value.text : binaryQuantity(amountIn(value, found.capacity));
    parts.push(`Threshold quantity: ${quantity}, available: ${binaryQuantity(found.available)}. `);
  }
  for (const container of stats?.containers ?? []) {
    const used = usedBy(container, resource);
    const spec = containerNamed(pod, container.name);
    const request = spec?.resources?.requests?.[resource] ?? '0';
    if (spec === undefined || used === undefined || used <= amountOf(resource, request)) continue;
    const amounts = `was using ${binaryQuantity(used)}, request is ${request}`;
    parts.push(`Container ${container.name} ${amounts}, has larger consumption of ${resource}. `);
  }
  return parts.join('');
}

const storage = 'ephemeral-storage';

/** Returns a pod's total ephemeral storage limit in bytes; 0 if it has none. */
function storageLimitOf(pod: Pod): number {
  const limit = podQuantities(pod, 'limits', { overhead: true }).get(storage);
  return limit === undefined ? 0 : Number(unitsOf(limit));
}

/** A limit of 0 means no limit. */
const exceeds = (bytes: number, limit = '0'): boolean => bytes > (amountOf(storage, limit) || Infinity);

/** Returns an eviction message if the pod exceeds one of its disk limits. Critical pods are exempt. */
export function storageExcess({ pod, stats }: Candidate): string | undefined {
  if (stats === undefined || isCritical(pod)) return undefined;
  for (const { name, emptyDir } of pod.spec?.volumes ?? []) {
    const limit = emptyDir?.sizeLimit;
    const used = stats.volume?.find((volume) => volume.name === name)?.usedBytes ?? 0;
    if (exceeds(used, limit)) {
      return `Usage of EmptyDir volume ${JSON.stringify(name)} exceeds the limit ${JSON.stringify(limit)}. `;
    }
  }
  const total = storageLimitOf(pod);
  if (total > 0 && (stats[storage]?.usedBytes ?? 0) > total) {
    return `Pod ephemeral local storage usage exceeds the total limit of containers ${binaryQuantity(total)}. `;
  }
  const specs = mainAndSidecars(pod);
  for (const container of stats.containers) {
    const limit = specs.find(({ name }) => name === container.name)?.resources?.limits?.[storage];
    if (exceeds(usedBy(container, storage) ?? 0, limit)) {
      return `Container ${container.name} exceeded its local ephemeral storage limit ${JSON.stringify(limit)}. `;
    }
  }
  return undefined;
}

/**
 * True for a pod with ephemeral storage limits. Measuring disk usage is slow, so the kubelet measures at short
 * intervals only while such a pod runs.
 */
export const limitsStorage = ({ spec }: Pod): boolean =>
  (spec?.volumes ?? []).some(({ emptyDir }) => emptyDir?.sizeLimit !== undefined) || storageLimitOf({ spec }) > 0;
