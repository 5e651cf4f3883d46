import { getOwn } from '../../../api/meta/clone.ts';
import { amountOf } from '../../../api/pods/pod-resources.ts';
import type { KubeletSettings } from '../configuration/fields.ts';
import { amountIn, thresholdsOf } from '../eviction/thresholds.ts';
import { capacityOf } from './node-object.ts';
import type { Machine } from './machine.ts';

type Resources = Readonly<Record<string, string>>;

export interface NodeResources {
  readonly capacity: Resources;
  /** what pods may request: the capacity minus reserved resources and hard eviction thresholds */
  readonly allocatable: Resources;
}

const kibi = 1024;

/** Formats an amount as a quantity, in the units that a node's capacity uses: `3920m`, `16265Ki`. */
function quantityOf(name: string, amount: number): string {
  if (name === 'cpu') return amount % 1000 === 0 ? String(amount / 1000) : `${amount}m`;
  return name === 'memory' && amount % kibi === 0 ? `${amount / kibi}Ki` : String(Math.floor(amount));
}

/** Returns the resource's hard eviction threshold: if less than this amount is free, the kubelet evicts pods. */
function evictionReserve(settings: KubeletSettings, name: string, capacity: number): number {
  const signal = { memory: 'memory.available', 'ephemeral-storage': 'nodefs.available' }[name];
  const hard = thresholdsOf(settings).find((threshold) => !threshold.isSoft && threshold.signal === signal);
  return hard ? amountIn(hard.value, capacity) : 0;
}

/** Returns the node's capacity and allocatable resources. Entries in `given` override the machine's own capacity. */
export function nodeResources(machine: Machine, settings: KubeletSettings, given: Resources = {}): NodeResources {
  const { maxPods, podsPerCore, kubeReserved, systemReserved } = settings;
  const podsMax = podsPerCore > 0 ? Math.min(maxPods, podsPerCore * machine.cpus) : maxPods;
  const capacity = capacityOf(machine, { pods: String(podsMax), ...given });
  const allocatable = Object.entries(capacity).map(([name, quantity]) => {
    const whole = amountOf(name, quantity);
    const reserved = [kubeReserved, systemReserved].map((list) => amountOf(name, getOwn(list, name) ?? '0'));
    const taken = reserved.reduce((sum, amount) => sum + amount, evictionReserve(settings, name, whole));
    return [name, taken === 0 ? quantity : quantityOf(name, Math.max(0, whole - taken))];
  });
  return { capacity, allocatable: Object.fromEntries(allocatable) as Resources };
}
