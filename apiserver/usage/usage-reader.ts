import { mainAndInit } from '../../api/pods/containers.ts';
import { simulatedUse } from '../../api/pods/simulated-use.ts';
import type { Node, Pod } from '../../api/types/core-v1.ts';
import type { Clock } from '../../base/clock.ts';
import { isOfSimulatedRuntime } from '../../api/extensions/simulated-runtime.ts';
import { Slices } from '../../base/time/slices.ts';
import type { ObjectStore } from '../objects/object-store.ts';
import { containerKey } from './kubelet-reading.ts';
import type { NodeReadings } from './node-readings.ts';
import type { NodeUsage, Usage } from './usage-between.ts';
import { WorkloadLoads } from './workload-loads.ts';

export interface UsageReaderOptions {
  readonly store: Pick<ObjectStore, 'get' | 'list' | 'infoOfKind'>;
  readonly readings: Pick<NodeReadings, 'of'>;
  readonly clock: Clock;
}

export interface ContainerUsage extends Usage {
  readonly name: string;
}

/** The usage of simulated containers is known at any moment, so a short averaging window is enough. */
const simulatedWindowMs = 1_000;

/** The containers that run now: the regular ones, and sidecars. */
const runningIn = ({ status }: Pod) =>
  [...(status?.containerStatuses ?? []), ...(status?.initContainerStatuses ?? [])].filter(
    ({ state }) => state?.running !== undefined,
  );

const isSimulatedPod = (pod: Pod): boolean =>
  runningIn(pod).some(({ containerID = '' }) => isOfSimulatedRuntime(containerID));
export const isSimulatedNode = ({ status }: Node): boolean =>
  isOfSimulatedRuntime(status?.nodeInfo?.containerRuntimeVersion ?? '');

/**
 * Reports the current usage of pods and nodes.
 * Kubelets measure real containers; the usage of simulated ones is derived from annotations.
 */
export class UsageReader {
  readonly #options: UsageReaderOptions;

  constructor(options: UsageReaderOptions) {
    this.#options = options;
  }

  /** Returns the usage of each pod's containers. It omits pods that do not run or are not measured yet. */
  async ofPods(pods: readonly Pod[]): Promise<ReadonlyMap<Pod, readonly ContainerUsage[]>> {
    const real = pods.filter((pod) => runningIn(pod).length > 0 && !isSimulatedPod(pod));
    const measured = await this.#options.readings.of([...new Set(real.map(({ spec }) => spec?.nodeName ?? ''))]);
    const simulated = this.#simulation();
    const found = new Map<Pod, readonly ContainerUsage[]>();
    for (const pod of pods) {
      const usage = isSimulatedPod(pod)
        ? await simulated(pod)
        : measuredUse(pod, measured.get(pod.spec?.nodeName ?? ''));
      if (usage.length > 0) found.set(pod, usage);
    }
    return found;
  }

  /** Returns the usage of nodes. For a simulated node, it is the sum of its pods. */
  async ofNodes(nodes: readonly Node[]): Promise<ReadonlyMap<Node, Usage>> {
    const nameOf = ({ metadata }: Node): string => metadata?.name ?? '';
    const measured = await this.#options.readings.of(nodes.filter((node) => !isSimulatedNode(node)).map(nameOf));
    const simulated = nodes.filter(isSimulatedNode);
    const sums = await this.#sums(new Set(simulated.map(nameOf)));
    return new Map(
      nodes.flatMap((node): [Node, Usage][] => {
        const usage = sums.get(nameOf(node)) ?? measured.get(nameOf(node))?.node;
        return usage === undefined ? [] : [[node, usage]];
      }),
    );
  }

  async #sums(nodes: ReadonlySet<string>): Promise<ReadonlyMap<string, Usage>> {
    if (nodes.size === 0) return new Map();
    const atMs = this.#options.clock.nowMs();
    const sums = new Map<string, Usage>(
      [...nodes].map((name) => [name, { nanoCores: 0, memoryBytes: 0, atMs, windowMs: simulatedWindowMs }]),
    );
    const simulated = this.#simulation();
    for (const pod of (await this.#options.store.list('', 'pods')) as readonly Pod[]) {
      const sum = sums.get(pod.spec?.nodeName ?? '');
      if (sum === undefined) continue;
      const usage = await simulated(pod);
      const total = (field: 'nanoCores' | 'memoryBytes'): number =>
        usage.reduce((all, each) => all + each[field], sum[field]);
      sums.set(pod.spec?.nodeName ?? '', {
        ...sum,
        nanoCores: total('nanoCores'),
        memoryBytes: total('memoryBytes'),
      });
    }
    return sums;
  }

  /** Returns a function that computes a simulated pod's usage. It lets other work run, as there may be 10,000 pods. */
  #simulation(): (pod: Pod) => Promise<ContainerUsage[]> {
    const { store, clock } = this.#options;
    const nowMs = clock.nowMs();
    const loads = new WorkloadLoads(store, nowMs);
    const slices = new Slices(clock);
    return async (pod) => {
      if (slices.isOver) await slices.next();
      const share = await loads.shareOf(pod);
      const names = new Set(runningIn(pod).map(({ name }) => name));
      return mainAndInit(pod.spec)
        .filter(({ name }) => names.has(name))
        .map((container) => {
          const { nanoCores, bytes } = simulatedUse(pod, container, nowMs, share);
          return {
            name: container.name,
            nanoCores,
            memoryBytes: bytes,
            atMs: nowMs,
            windowMs: simulatedWindowMs,
          };
        });
    };
  }
}

/**
 * Returns the usage of a pod's running containers. The list is empty if one of them was not measured, because a partial
 * sum would be wrong.
 */
function measuredUse(pod: Pod, node: NodeUsage | undefined): readonly ContainerUsage[] {
  const { namespace = '', name = '' } = pod.metadata ?? {};
  const running = runningIn(pod);
  const usage = running.flatMap((container): ContainerUsage[] => {
    const found = node?.containers.get(containerKey(namespace, name, container.name));
    return found === undefined ? [] : [{ name: container.name, ...found }];
  });
  return usage.length === running.length ? usage : [];
}
