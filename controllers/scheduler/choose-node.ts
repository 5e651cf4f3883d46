import type { Random } from '../../base/random.ts';
import type { Nomination } from './nominations.ts';
import { PodFilter } from './pod-filter.ts';
import { scorePlugins } from './plugins/index.ts';
import type { ClusterView, FilterPlugin, NodeInfo, PodInfo, ScorePlugin } from './framework.ts';

export interface Chosen {
  readonly node: NodeInfo;
}
export interface Unschedulable {
  readonly node: undefined;
  /** Kubernetes' message, e.g. `0/3 nodes are available: 3 Insufficient cpu.` */
  readonly message: string;
  /** the plugins that refused nodes */
  readonly plugins: ReadonlySet<string>;
}

export interface ChooseOptions {
  readonly random: Random;
  /** the index of the first node to check. Callers vary it, so that no node is always preferred */
  readonly startAt?: number;
  /** nominated pods of equal or higher priority; the filters treat them as running on their nominated nodes */
  readonly expected?: readonly Nomination[];
  /** the pod's nominated node. If it passes the filters, no other node is considered */
  readonly nominated?: string | undefined;
  readonly filters?: readonly FilterPlugin[];
  readonly scores?: readonly ScorePlugin[];
  /** filtering stops once this percentage of the nodes is found feasible; 0 for Kubernetes' default */
  readonly percentageOfNodesToScore?: number;
}

const sampledMin = 100;
const sampledPercentMin = 5;

/**
 * Returns the number of feasible nodes at which filtering stops: by default 100 in a cluster of 100 nodes, 420 in one
 * of 1,000, and 500 in one of 5,000.
 */
export function feasibleNodesToFind(nodes: number, percentage = 0): number {
  if (nodes < sampledMin) return nodes;
  const percent = percentage || Math.max(sampledPercentMin, 50 - Math.floor(nodes / 125));
  return Math.max(sampledMin, Math.floor((nodes * percent) / 100));
}

const gcd = (a: number, b: number): number => (b === 0 ? a : gcd(b, a % b));

/**
 * Returns the step for a walk through a list of nodes. Neighbours in the list often share a zone or a pool, so a sample
 * must not be one stretch of it. Steps in the golden ratio spread evenly, and a coprime step reaches every node.
 */
function strideFor(nodes: number): number {
  let stride = Math.round(nodes * 0.618);
  while (gcd(stride, nodes) > 1) stride++;
  return stride;
}

/** `0/3 nodes are available: 1 Insufficient cpu, 2 node(s) were unschedulable.` */
export function unavailableMessage(nodes: number, reasons: ReadonlyMap<string, number>): string {
  if (nodes === 0) return 'no nodes available to schedule pods';
  const parts = [...reasons].map(([reason, count]) => `${count} ${reason}`).sort();
  return `0/${nodes} nodes are available: ${parts.join(', ')}.`;
}

/** The nodes that passed the filters, and why the others did not. */
export interface Feasible {
  readonly nodes: readonly NodeInfo[];
  /** the number of refused nodes, by reason */
  readonly reasons: Map<string, number>;
  /** the plugins that refused nodes */
  readonly plugins: Set<string>;
  /** a reason that rules out all nodes */
  readonly general?: string;
}

/** Runs the filters on the nodes until enough have passed. */
export function feasibleNodes(pod: PodInfo, view: ClusterView, options: ChooseOptions): Feasible {
  const filter = new PodFilter(pod, view, options.expected, options.filters);
  const { general } = filter;
  if (general) {
    const plugins = new Set([general.plugin.name]);
    return { nodes: [], reasons: new Map(), plugins, general: general.reasons.join(', ') };
  }
  const only = filter.onlyNodes();
  const candidates = only ? [...only.names].flatMap((name) => view.nodeNamed(name) ?? []) : view.nodes;
  const nominated = options.nominated && candidates.find(({ name }) => name === options.nominated);
  if (nominated && filter.refusal(nominated) === undefined)
    return { nodes: [nominated], reasons: new Map(), plugins: new Set() };
  const enough = feasibleNodesToFind(candidates.length, options.percentageOfNodesToScore);
  const stride = enough < candidates.length ? strideFor(candidates.length) : 1;
  const nodes: NodeInfo[] = [];
  const reasons = new Map<string, number>();
  const plugins = new Set<string>(only?.plugins);
  for (let i = 0; i < candidates.length && nodes.length < enough; i++) {
    const node = candidates[((options.startAt ?? 0) + i * stride) % candidates.length] as NodeInfo;
    const refusal = filter.refusal(node);
    if (refusal === undefined) {
      nodes.push(node);
      continue;
    }
    plugins.add(refusal.plugin.name);
    for (const reason of refusal.reasons) reasons.set(reason, (reasons.get(reason) ?? 0) + 1);
  }
  const others = view.nodes.length - candidates.length;
  if (others > 0)
    reasons.set(`node(s) didn't satisfy plugin(s) [${[...(only?.plugins ?? [])].sort().join(' ')}]`, others);
  return { nodes, reasons, plugins };
}

/** Builds the result that explains why no node passed the filters. */
export function unschedulable({ general, reasons, plugins }: Feasible, nodes: number): Unschedulable {
  const message =
    general !== undefined && nodes > 0
      ? `0/${nodes} nodes are available: ${general}.`
      : unavailableMessage(nodes, reasons);
  return { node: undefined, message, plugins };
}

/** Returns the weighted sums of the plugins' scores, in the order of the nodes. */
export function totalScores(
  pod: PodInfo,
  view: ClusterView,
  nodes: readonly NodeInfo[],
  plugins: readonly ScorePlugin[] = scorePlugins,
): number[] {
  const totals = nodes.map(() => 0);
  for (const plugin of plugins) {
    const state = plugin.prepareScore(pod, view, nodes);
    if (state === undefined) continue;
    const scores = nodes.map((node) => plugin.score(state, node));
    plugin.normalize?.(state, scores, nodes);
    scores.forEach((score, i) => (totals[i] = (totals[i] ?? 0) + score * plugin.weight));
  }
  return totals;
}

/** Chooses randomly among the nodes with the best score. */
export function bestNode(nodes: readonly NodeInfo[], totals: readonly number[], random: Random): NodeInfo {
  const best = Math.max(...totals);
  const winners = nodes.filter((_, i) => totals[i] === best);
  return winners[random.below(winners.length)] as NodeInfo;
}

/** Filters and scores the nodes, and chooses one of the best. */
export function chooseNode(pod: PodInfo, view: ClusterView, options: ChooseOptions): Chosen | Unschedulable {
  const found = feasibleNodes(pod, view, options);
  const [first] = found.nodes;
  if (first === undefined) return unschedulable(found, view.nodes.length);
  if (found.nodes.length === 1) return { node: first };
  return { node: bestNode(found.nodes, totalScores(pod, view, found.nodes, options.scores), options.random) };
}
