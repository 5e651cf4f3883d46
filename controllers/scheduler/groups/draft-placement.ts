import type { Clock } from '../../../base/clock.ts';
import type { Log } from '../../../base/log.ts';
import type { ClusterCache } from '../cache/cluster-cache.ts';
import type { NodeInfo, PodInfo } from '../framework.ts';
import { Reservations, type ReservePlugin } from '../reservations.ts';

export interface PlacedPod {
  readonly info: PodInfo;
  readonly node: string;
  readonly reserved: Reservations | undefined;
}

export interface DraftPlacementOptions {
  readonly cache: ClusterCache;
  readonly reservePlugins: readonly ReservePlugin[];
  readonly clock: Clock;
  readonly log: Log;
}

/** Places the pods of a PodGroup on nodes tentatively, in the cache, until it is clear whether the group fits. */
export class DraftPlacement {
  readonly #options: DraftPlacementOptions;
  readonly #placed: PlacedPod[] = [];

  constructor(options: DraftPlacementOptions) {
    this.#options = options;
  }

  get placed(): readonly PlacedPod[] {
    return this.#placed;
  }

  /** Runs the reserve plugins, and adds the pod to the node in the cache. Throws if a reservation fails. */
  place(info: PodInfo, node: NodeInfo): void {
    const { cache, reservePlugins, clock, log } = this.#options;
    const reserved = Reservations.make(reservePlugins, info, node, clock, log);
    cache.assume(info.pod, node.name);
    this.#placed.push({ info, node: node.name, reserved });
  }

  /** Releases all reservations and assumed pods. */
  undo(): void {
    for (const { info, reserved } of this.#placed.splice(0).reverse()) {
      void reserved?.unreserve();
      this.#options.cache.forget(info.pod.metadata?.uid ?? '');
    }
  }
}
