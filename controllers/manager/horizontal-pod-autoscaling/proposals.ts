/** Computes the desired number of replicas for one metric. Amounts are thousandths of the metric's unit. */
import { conditionOf } from '../../../api/meta/conditions.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import { groupPods, type ReadinessSettings, type Samples } from './pod-groups.ts';
import { requestOf } from './pod-requests.ts';

/** How far the ratio of usage to target may be from 1 before the number of replicas changes. */
export interface Tolerances {
  readonly down: number;
  readonly up: number;
}

/** The pods of the scaled workload, and the settings for all calculations. */
export interface PodsView extends ReadinessSettings {
  readonly pods: readonly Pod[];
  /** `spec.replicas` of the workload's Scale */
  readonly wanted: number;
  /** `status.replicas` of the workload's Scale */
  readonly present: number;
  readonly tolerances: Tolerances;
  readonly nowMs: number;
}

export interface Proposal {
  readonly replicas: number;
  /** the average usage per pod, or the metric's total for a target of type `Value` */
  readonly usage: bigint;
  /** in percent of the request */
  readonly utilization?: number;
}

interface Measured extends Omit<Proposal, 'replicas'> {
  readonly ratio: number;
}

/** How to compare the usage of pods with a target. */
interface Measure {
  readonly isCpu: boolean;
  /** throws if the usage cannot be compared */
  measure(values: ReadonlyMap<string, bigint>): Measured;
  /** the usage to assume for a pod without a sample, when the measured pods use less than the target */
  assumed(pod: string): bigint;
}

const int32Max = 2 ** 31 - 1;
const int64Max = 2n ** 63n - 1n;
const sumOf = (values: Iterable<bigint>): bigint => [...values].reduce((sum, value) => sum + value, 0n);
const rounded = (replicas: number): number => Math.min(int32Max, Math.ceil(replicas));
const isWithin = ({ down, up }: Tolerances, ratio: number): boolean => 1 - down <= ratio && ratio <= 1 + up;

const noPods = 'no pods returned by selector while calculating replica count';

/**
 * Compares the pods' average usage with the target.
 * Pods without metrics get a conservative assumed value, which can reduce the scaling but never reverse its direction:
 *
 *     4 pods, target 100m   |  samples               |  assumed     |  ratio  |  proposal
 *     all measured          |  200m 200m 200m 200m   |              |  2      |  8
 *     2 have just started   |  200m 200m             |  0 0         |  1      |  4
 *     1 was not measured    |  50m 50m 50m           |  100m        |  0.63   |  3
 */
function proposeFor(view: PodsView, samples: Samples, by: Measure): Proposal {
  const { pods, wanted, tolerances, nowMs } = view;
  if (pods.length === 0) throw new Error(noPods);
  const { ready, unready, missing, ignored } = groupPods(pods, samples, by.isCpu, view, nowMs);
  const values = new Map([...samples].map(([name, { value }]) => [name, value]));
  for (const name of [...unready, ...ignored]) values.delete(name);
  if (values.size === 0) throw new Error('did not receive metrics for targeted pods (pods might be unready)');
  const { ratio, ...measured } = by.measure(values);
  const countsUnready = unready.size > 0 && ratio > 1;
  if (!countsUnready && missing.size === 0) {
    return { ...measured, replicas: isWithin(tolerances, ratio) ? wanted : rounded(ratio * ready) };
  }
  if (ratio !== 1) for (const name of missing) values.set(name, ratio < 1 ? by.assumed(name) : 0n);
  if (countsUnready) for (const name of unready) values.set(name, 0n);
  const { ratio: complete } = by.measure(values);
  const replicas = rounded(complete * values.size);
  const reverses = (ratio < 1 && complete > 1) || (ratio > 1 && complete < 1);
  const contradicts = (complete < 1 && replicas > wanted) || (complete > 1 && replicas < wanted);
  return { ...measured, replicas: isWithin(tolerances, complete) || reverses || contradicts ? wanted : replicas };
}

export interface ResourceTarget {
  readonly resource: string;
  /** measures one container instead of the whole pod */
  readonly container?: string;
}

/** Proposes replicas for a target of type `Utilization`, which is a percentage of the pods' resource requests. */
export function proposeForUtilization(
  view: PodsView,
  samples: Samples,
  { resource, container }: ResourceTarget,
  targetPercent: number,
): Proposal {
  let requests: ReadonlyMap<string, bigint> | undefined;
  const requestsNow = () =>
    (requests ??= new Map(view.pods.map((pod) => [pod.metadata?.name ?? '', requestOf(pod, resource, container)])));
  return proposeFor(view, samples, {
    isCpu: resource === 'cpu',
    measure: (values) => {
      const known = [...values].filter(([name]) => requestsNow().has(name));
      const used = sumOf(known.map(([, value]) => value));
      const asked = sumOf(known.map(([name]) => requestsNow().get(name) ?? 0n));
      if (asked === 0n) throw new Error('no metrics returned matched known pods');
      const utilization = Number((used * 100n) / asked);
      return { ratio: utilization / targetPercent, usage: used / BigInt(known.length), utilization };
    },
    assumed: (name) => ((requestsNow().get(name) ?? 0n) * BigInt(Math.max(100, targetPercent))) / 100n,
  });
}

/** Proposes replicas for a target of type `AverageValue`, which is a value per pod in the metric's own unit. */
export const proposeForAverage = (view: PodsView, samples: Samples, target: bigint, isCpu: boolean): Proposal =>
  proposeFor(view, samples, {
    isCpu,
    measure: (values) => {
      const usage = sumOf(values.values()) / BigInt(values.size);
      return { ratio: Number(usage) / Number(target), usage };
    },
    assumed: () => target,
  });

/** Proposes replicas for a target of type `Value`. It assumes that each ready pod contributes equally to `usage`. */
export function proposeForValue({ pods, wanted, tolerances }: PodsView, usage: bigint, target: bigint): Proposal {
  const ratio = Number(usage) / Number(target);
  if (wanted === 0) return { usage, replicas: rounded(ratio) };
  if (isWithin(tolerances, ratio)) return { usage, replicas: wanted };
  if (pods.length === 0) throw new Error(`unable to calculate ready pods: ${noPods}`);
  const ready = pods.filter((pod) => pod.status?.phase === 'Running' && conditionOf(pod, 'Ready')?.status === 'True');
  return { usage, replicas: rounded(ratio * ready.length) };
}

/** Proposes replicas for one value that all pods share, such as the length of a queue. */
export function proposeForShare({ present, tolerances }: PodsView, usage: bigint, target: bigint): Proposal {
  const ratio = Number(usage) / (Number(target) * present);
  const replicas = isWithin(tolerances, ratio) ? present : rounded(Number(usage) / Number(target));
  const shares = BigInt(Math.max(1, present));
  return { replicas, usage: (usage + shares - 1n) / shares };
}

/** Adds up the values of an external metric, capped at the maximum of int64. */
export function totalOf(values: readonly bigint[]): bigint {
  const total = sumOf(values);
  return total > int64Max ? int64Max : total;
}
