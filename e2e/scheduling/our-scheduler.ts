import type { Node, Pod } from '../../api/types/core-v1.ts';
import { systemRandom } from '../../base/random.ts';
import { messageOf } from '../../base/message-of.ts';
import { nodes, pods } from '../../client/resources.ts';
import { feasibleNodes, totalScores, unschedulable, type Feasible } from '../../controllers/scheduler/choose-node.ts';
import { ClusterCache } from '../../controllers/scheduler/cache/cluster-cache.ts';
import { podInfoOf } from '../../controllers/scheduler/cache/pod-info.ts';
import type { Profile } from '../../controllers/scheduler/profile.ts';
import type { StoredObjects } from '../../controllers/scheduler/testing/stored-objects.ts';
import type { Verdict } from './real-scheduler.ts';

/** Runs our scheduler's plugins on pods, against a cluster that consists of the `stored` objects. */
export class OurScheduler {
  readonly #cache: ClusterCache;
  readonly #profiles: readonly Profile[];

  constructor(stored: StoredObjects, profiles: readonly Profile[]) {
    this.#profiles = profiles;
    this.#cache = new ClusterCache(stored.listers);
    for (const node of stored.lister<Node>(nodes).list()) this.#cache.setNode(node);
    for (const pod of stored.lister<Pod>(pods).list()) this.#cache.setPod(pod);
  }

  verdictOn(pod: Pod): Verdict {
    try {
      const found = this.#feasible(pod);
      const passed = found.nodes.map(({ name }) => name).sort();
      return { passed, message: passed.length === 0 ? unschedulable(found, this.#cache.nodes.length).message : '' };
    } catch (error) {
      return { passed: [], message: messageOf(error) };
    }
  }

  /** Returns the nodes with the highest score, and the weighted scores of each plugin as text. */
  bestFor(pod: Pod): { best: readonly string[]; scores: readonly string[] } {
    const { nodes: found } = this.#feasible(pod);
    const info = podInfoOf(pod);
    const plugins = this.#profileOf(pod)?.scores ?? [];
    const totals = totalScores(info, this.#cache, found, plugins);
    const most = Math.max(...totals);
    const best = found.filter((_, i) => totals[i] === most).map(({ name }) => name);
    const scores = plugins.map((plugin) => {
      const own = totalScores(info, this.#cache, found, [plugin]);
      return `${plugin.name}: ${found.map(({ name }, i) => `${name}=${own[i]}`).join(' ')}`;
    });
    return { best, scores };
  }

  #profileOf({ spec }: Pod): Profile | undefined {
    return this.#profiles.find(({ schedulerName }) => schedulerName === spec?.schedulerName);
  }
  #feasible(pod: Pod): Feasible {
    return feasibleNodes(podInfoOf(pod), this.#cache, {
      random: systemRandom,
      filters: this.#profileOf(pod)?.filters,
    });
  }
}
