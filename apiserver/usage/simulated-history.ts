import { mainAndInit } from '../../api/pods/containers.ts';
import { simulatedUse, type Use } from '../../api/pods/simulated-use.ts';
import { usageRanges, type UsageSelection } from '../../api/pods/usage-ranges.ts';
import type { Container, Pod } from '../../api/types/core-v1.ts';
import type { Clock } from '../../base/clock.ts';
import { Slices } from '../../base/time/slices.ts';
import type { ObjectStore } from '../objects/object-store.ts';
import { isSimulatedNode } from './usage-reader.ts';
import { WorkloadLoads, type Share } from './workload-loads.ts';

type Values = readonly (number | null)[];

interface Series {
  /** `namespace`, `pod` and `container` are all '' in the series of the node itself */
  readonly namespace: string;
  readonly pod: string;
  readonly container: string;
  readonly cpuCores: Values;
  readonly memoryBytes: Values;
}

const nano = 1e9;

/** Returns the start time of each running container. */
function startsOf({ status }: Pod): ReadonlyMap<string, number> {
  const all = [...(status?.containerStatuses ?? []), ...(status?.initContainerStatuses ?? [])];
  return new Map(
    all.flatMap(({ name, state }): [string, number][] =>
      state?.running === undefined ? [] : [[name, Date.parse(state.running.startedAt ?? '') || 0]],
    ),
  );
}

/** Returns the container's usage at each of these times, and null before its start. */
function usesOf(
  pod: Pod,
  container: Container,
  startMs: number,
  times: readonly number[],
  share?: Share,
): (Use | null)[] {
  // without a share of a workload's load or a range such as `100m..900m`, the usage is constant, so compute it once
  const isSteady =
    share === undefined && !Object.values(pod.metadata?.annotations ?? {}).some((text) => text.includes('..'));
  const steady = isSteady ? simulatedUse(pod, container, 0) : undefined;
  return times.map((atMs) => (atMs < startMs ? null : (steady ?? simulatedUse(pod, container, atMs, share?.(atMs)))));
}

function sumOf(all: readonly Series[], field: 'cpuCores' | 'memoryBytes', length: number): number[] {
  const sums = Array.from({ length }, () => 0);
  for (const series of all) for (const [i, value] of series[field].entries()) sums[i] = (sums[i] ?? 0) + (value ?? 0);
  return sums;
}

/**
 * Reports the last hour or day of container usage on simulated nodes, as kubelets do for real nodes.
 * The usage is derived from annotations and the time, so it is computed on request, and nothing is sampled or stored.
 */
export class SimulatedHistory {
  readonly #store: ConstructorParameters<typeof WorkloadLoads>[0];
  readonly #clock: Clock;

  constructor(store: Pick<ObjectStore, 'get' | 'list' | 'infoOfKind'>, clock: Clock) {
    this.#store = store;
    this.#clock = clock;
  }

  /** Returns undefined for a node that is not simulated. */
  async report(node: string, { range, namespace, podPrefix = '' }: UsageSelection): Promise<object | undefined> {
    if (!isSimulatedNode((await this.#store.get('', 'nodes', '', node)) ?? {})) return undefined;
    const nowMs = this.#clock.nowMs();
    const { periodMs, slots } = usageRanges[range];
    const endMs = Math.floor(nowMs / periodMs) * periodMs;
    const times = Array.from({ length: slots }, (_, i) => endMs - (slots - 1 - i) * periodMs);
    const wantsNode = namespace === undefined || namespace === '';
    const isChosen = ({ spec, metadata }: Pod): boolean =>
      spec?.nodeName === node && (metadata?.name ?? '').startsWith(podPrefix);
    const series = await this.#seriesOf(isChosen, wantsNode ? '' : namespace, times);
    const whole = (): Series => ({
      namespace: '',
      pod: '',
      container: '',
      cpuCores: sumOf(series, 'cpuCores', slots),
      memoryBytes: sumOf(series, 'memoryBytes', slots),
    });
    return {
      periodSeconds: periodMs / 1000,
      endsAt: new Date(endMs).toISOString(),
      series: [...(wantsNode ? [whole()] : []), ...(namespace === '' ? [] : series)],
    };
  }

  async #seriesOf(isChosen: (pod: Pod) => boolean, namespace: string, times: readonly number[]): Promise<Series[]> {
    const loads = new WorkloadLoads(this.#store, times.at(-1) ?? 0);
    const slices = new Slices(this.#clock);
    const found: Series[] = [];
    for (const pod of (await this.#store.list('', 'pods', namespace)) as readonly Pod[]) {
      if (pod.spec === undefined || !isChosen(pod)) continue;
      if (slices.isOver) await slices.next();
      const starts = startsOf(pod);
      const share = await loads.historyOf(pod);
      for (const container of mainAndInit(pod.spec)) {
        const startMs = starts.get(container.name);
        if (startMs === undefined) continue;
        const uses = usesOf(pod, container, startMs, times, share);
        found.push({
          namespace: pod.metadata?.namespace ?? '',
          pod: pod.metadata?.name ?? '',
          container: container.name,
          cpuCores: uses.map((use) => use && use.nanoCores / nano),
          memoryBytes: uses.map((use) => use && use.bytes),
        });
      }
    }
    return found;
  }
}
