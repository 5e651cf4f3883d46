import type { Volume } from '../../api/types/core-v1.ts';
import type { ClusterView, FilterPlugin, PodInfo } from './framework.ts';
import { filterPlugins } from './plugins/index.ts';
import { neededFeaturesOf } from './plugins/node-declared-features.ts';
import type { QueueingHint } from './scheduling-queue.ts';

/** The reason why a pod fits on no node, and the cluster events after which it may fit. */
export interface KnownRefusal {
  readonly message: string;
  readonly wakenBy: QueueingHint;
}

/** the plugin name that stands for any extender that refused a pod */
export const extenderName = 'Extender';

/**
 * Returns a predicate for the cluster events that may make the pod schedulable, based on the plugins that refused it.
 * The predicate is always true for a new node.
 */
export function queueingHintOf(
  refused: PodInfo,
  plugins: ReadonlySet<string>,
  view: ClusterView,
  filters: readonly FilterPlugin[] = filterPlugins,
): QueueingHint {
  // any event could change an extender's decision
  if (plugins.has(extenderName)) return () => true;
  const refusing = filters.filter(({ name }) => plugins.has(name));
  return ({ change, pod }) =>
    change === 'node-added' ||
    refusing.some(
      (plugin) =>
        plugin.wakenBy.includes(change) && (pod === undefined || (plugin.isHelpedBy?.(refused, pod, view) ?? true)),
    );
}

const plainVolumes = ['emptyDir', 'configMap', 'secret', 'projected', 'downwardAPI', 'hostPath'] as const;

/**
 * Returns the same string for pods that all filters treat equally; undefined for pods with claims or disks, whose
 * results are not cached.
 */
function equivalenceKeyOf({ pod, traits, requests, hostPorts }: PodInfo): string | undefined {
  const { spec } = pod;
  const isPlain = (volume: Volume): boolean => plainVolumes.some((source) => volume[source] !== undefined);
  if (spec?.resourceClaims?.length || spec?.volumes?.some((volume) => !isPlain(volume))) return undefined;
  return JSON.stringify([
    spec?.schedulerName,
    traits.id,
    requests,
    hostPorts,
    neededFeaturesOf(pod),
    spec?.nodeName,
    spec?.nodeSelector,
    spec?.affinity,
    spec?.tolerations,
    spec?.topologySpreadConstraints,
    spec?.priority,
    spec?.preemptionPolicy,
  ]);
}

/** Each entry keeps its pod in memory, even after the pod is deleted. */
const entriesMax = 500;

/**
 * Caches the result for pods that fit on no node, until the cluster changes.
 * Equivalent pods, such as those of a ReplicaSet, reuse the result of the first one.
 */
export class KnownRefusals {
  #state = '';
  readonly #byEquivalenceKey = new Map<string, KnownRefusal>();

  /** `state` identifies the state of the cluster. Results that were cached for another state are ignored. */
  find(pod: PodInfo, state: string): KnownRefusal | undefined {
    if (state !== this.#state || this.#byEquivalenceKey.size === 0) return undefined;
    const equivalenceKey = equivalenceKeyOf(pod);
    return equivalenceKey === undefined ? undefined : this.#byEquivalenceKey.get(equivalenceKey);
  }

  keep(pod: PodInfo, state: string, refusal: KnownRefusal): void {
    if (state !== this.#state || this.#byEquivalenceKey.size >= entriesMax) this.#byEquivalenceKey.clear();
    this.#state = state;
    const equivalenceKey = equivalenceKeyOf(pod);
    if (equivalenceKey !== undefined) this.#byEquivalenceKey.set(equivalenceKey, refusal);
  }
}
