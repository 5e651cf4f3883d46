import type { ClusterView, FilterPlugin, NodeInfo, PodInfo } from './framework.ts';
import { NodePods } from './cache/node-pods.ts';
import type { Nomination } from './nominations.ts';
import { filterPlugins } from './plugins/index.ts';

export interface Refusal {
  readonly plugin: FilterPlugin;
  readonly reasons: readonly string[];
}

interface PreparedPlugin {
  readonly plugin: FilterPlugin;
  readonly state: unknown;
}

/** True if evictions can change the plugin's result; false for plugins that check only the node. */
export const looksAtPods = ({ wakenBy }: FilterPlugin): boolean => wakenBy.includes('pod-removed');

/** Runs the filter plugins to check if one pod fits on a node. `add` and `remove` simulate changes to a node's pods. */
export class PodFilter {
  readonly #prepared: readonly PreparedPlugin[];
  /** a refusal that rules out all nodes */
  readonly general: Refusal | undefined;
  /** copies of the nodes whose pods were hypothetically changed, by name */
  readonly #changed = new Map<string, NodePods>();
  /** nominated pods, by the name of their node */
  readonly #expected: ReadonlyMap<string, readonly Nomination[]>;

  /**
   * `expected` are the pods that are nominated to a node but not yet bound. They may never be bound, so a node must
   * pass the filters both with and without the pods nominated to it. They do not affect other nodes.
   */
  constructor(
    pod: PodInfo,
    view: ClusterView,
    expected: readonly Nomination[] = [],
    plugins: readonly FilterPlugin[] = filterPlugins,
  ) {
    this.#prepared = plugins
      .map((plugin) => ({ plugin, state: plugin.prepareFilter(pod, view) }))
      .filter(({ state }) => state !== undefined);
    this.general = this.#generalRefusal();
    this.#expected = Map.groupBy(expected, ({ node }) => node);
  }

  /** Returns the node with the hypothetical changes to its pods. */
  #current(node: NodeInfo): NodeInfo {
    return this.#changed.size === 0 ? node : (this.#changed.get(node.name) ?? node);
  }

  add(node: NodeInfo, other: PodInfo): void {
    this.#writable(node).add(other);
    this.#update(node, other, 1);
  }

  remove(node: NodeInfo, other: PodInfo): void {
    this.#writable(node).remove(other);
    this.#update(node, other, -1);
  }

  /** If plugins restrict the pod to certain nodes, returns the names of those nodes and of those plugins. */
  onlyNodes(): { readonly names: ReadonlySet<string>; readonly plugins: readonly string[] } | undefined {
    let names: ReadonlySet<string> | undefined;
    const plugins: string[] = [];
    for (const { plugin, state } of this.#prepared) {
      const own = plugin.onlyNodes?.(state);
      if (own === undefined) continue;
      names = names === undefined ? own : new Set([...names].filter((name) => own.has(name)));
      plugins.push(plugin.name);
    }
    return names && { names, plugins };
  }

  /** Runs the plugins on the node, and returns the first refusal, if any. `among` selects the plugins; default: all. */
  refusal(node: NodeInfo, among?: (plugin: FilterPlugin) => boolean): Refusal | undefined {
    if (this.general && (among?.(this.general.plugin) ?? true)) return this.general;
    return this.#check(node, (found) => {
      for (const { plugin, state } of this.#prepared) {
        if (among && !among(plugin)) continue;
        const reasons = plugin.filter(state, found);
        if (reasons !== undefined) return { plugin, reasons: typeof reasons === 'string' ? [reasons] : reasons };
      }
      return undefined;
    });
  }

  /** True if the node's first refusal is one that no eviction changes: Kubernetes' UnschedulableAndUnresolvable. */
  isUnresolvable(node: NodeInfo): boolean {
    if (this.general) return true;
    const verdict = this.#check(node, (found) => {
      const first = this.#prepared.find(({ plugin, state }) => plugin.filter(state, found) !== undefined);
      return first && (!looksAtPods(first.plugin) || first.plugin.isUnresolvable?.(first.state, found) === true);
    });
    return verdict === true;
  }

  /** Calls `judge` on the node with its nominated pods and, if that returns undefined, without them. */
  #check<T>(node: NodeInfo, judge: (node: NodeInfo) => T | undefined): T | undefined {
    const expected = this.#expected.get(node.name);
    if (expected === undefined) return judge(this.#current(node));
    const absent = expected.filter(({ info }) => !node.pods.has(info.pod.metadata?.uid ?? ''));
    for (const { info } of absent) this.add(node, info);
    const verdict = judge(this.#current(node));
    for (const { info } of absent) this.remove(node, info);
    return verdict ?? judge(this.#current(node));
  }

  #generalRefusal(): Refusal | undefined {
    for (const { plugin, state } of this.#prepared) {
      const reason = plugin.refusesAll?.(state);
      if (reason !== undefined) return { plugin, reasons: [reason] };
    }
    return undefined;
  }

  #writable(node: NodeInfo): NodePods {
    const known = this.#changed.get(node.name);
    if (known) return known;
    const copy = NodePods.copyOf(node);
    this.#changed.set(node.name, copy);
    return copy;
  }

  #update(node: NodeInfo, other: PodInfo, sign: 1 | -1): void {
    for (const { plugin, state } of this.#prepared) plugin.update?.(state, node, other, sign);
  }
}
