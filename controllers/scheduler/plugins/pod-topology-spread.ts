import { matcherOfSelector, narrowed, nothing, type LabelMatcher } from '../../../api/meta/labels.ts';
import { nodeSelectionOf } from '../../../api/pods/node-selection.ts';
import { untoleratedTaint } from '../../../api/pods/tolerations.ts';
import type { Node, Pod, TopologySpreadConstraint } from '../../../api/types/core-v1.ts';
import { scoreMax } from '../framework.ts';
import type { ClusterView, FilterPlugin, NodeInfo, PodInfo, ScorePlugin } from '../framework.ts';
import { podQuery, queryMatches, type PodQuery } from '../pod-query.ts';
import type { TopologyCounts } from '../cache/topology-counts.ts';
import { SpreadDomains } from './spread-domains.ts';

const hostnameLabel = 'kubernetes.io/hostname';
const zoneLabel = 'topology.kubernetes.io/zone';

interface Constraint {
  readonly key: string;
  readonly maxSkew: number;
  readonly minDomains: number;
  readonly selector: LabelMatcher;
  /** selects the pods that count toward the skew */
  readonly query: PodQuery;
  readonly honoursAffinity: boolean;
  readonly honoursTaints: boolean;
}

const selectorOf = ({ labelSelector, matchLabelKeys = [] }: TopologySpreadConstraint, pod: Pod): LabelMatcher => {
  const labels = pod.metadata?.labels ?? {};
  const keys = matchLabelKeys.filter((key) => Object.hasOwn(labels, key));
  return narrowed(
    matcherOfSelector(labelSelector),
    keys.map((key) => ({ key, operator: '=', values: [labels[key] ?? ''] })),
  );
};

/** Selects the pods to count. Terminating pods do not count. An empty selector matches no pod, as in Kubernetes. */
const queryOf = (selector: LabelMatcher, pod: Pod): PodQuery =>
  podQuery([{ namespaces: [pod.metadata?.namespace ?? ''], selector: selector.empty ? nothing : selector }], true);

function constraintOf(constraint: TopologySpreadConstraint, pod: Pod): Constraint {
  const selector = selectorOf(constraint, pod);
  return {
    key: constraint.topologyKey,
    maxSkew: constraint.maxSkew,
    minDomains: constraint.minDomains ?? 1,
    selector,
    query: queryOf(selector, pod),
    honoursAffinity: constraint.nodeAffinityPolicy !== 'Ignore',
    honoursTaints: constraint.nodeTaintsPolicy === 'Honor',
  };
}

const constraintsOf = (pod: Pod, when: string): Constraint[] =>
  (pod.spec?.topologySpreadConstraints ?? [])
    .filter(({ whenUnsatisfiable }) => whenUnsatisfiable === when)
    .map((constraint) => constraintOf(constraint, pod));

/** Kubernetes' defaults for pods without constraints: spread over hosts and, less strictly, over zones. */
const systemDefaults: readonly TopologySpreadConstraint[] = [
  { topologyKey: hostnameLabel, maxSkew: 3, whenUnsatisfiable: 'ScheduleAnyway' },
  { topologyKey: zoneLabel, maxSkew: 5, whenUnsatisfiable: 'ScheduleAnyway' },
];

/** Returns the pod's constraints. If it has none, returns the defaults with the selectors of its Services and owner. */
function constraintsFor(
  pod: Pod,
  when: string,
  defaults: readonly TopologySpreadConstraint[],
  view: ClusterView,
): Constraint[] {
  if (pod.spec?.topologySpreadConstraints?.length) return constraintsOf(pod, when);
  const applicable = defaults.filter(({ whenUnsatisfiable }) => whenUnsatisfiable === when);
  const selector = applicable.length === 0 ? undefined : view.spreadSelector(pod);
  if (selector === undefined || selector.empty) return [];
  const query = queryOf(selector, pod);
  return applicable.map((constraint) => ({ ...constraintOf(constraint, pod), selector, query }));
}

type CountsNode = (constraint: Constraint, node: Node) => boolean;

/** Returns a function that tells if a constraint's nodeAffinityPolicy and nodeTaintsPolicy include a node. */
function countsNodeFor(pod: Pod): CountsNode {
  const suits = nodeSelectionOf(pod);
  return ({ honoursAffinity, honoursTaints }, node) =>
    (!honoursAffinity || suits(node)) &&
    (!honoursTaints ||
      untoleratedTaint(node.spec?.taints, pod.spec?.tolerations, ['NoSchedule', 'NoExecute']) === undefined);
}

const hasKeys = (constraints: readonly Constraint[], node: NodeInfo): boolean =>
  constraints.every(({ key }) => node.labels[key] !== undefined);

interface FilterState {
  readonly spreads: readonly {
    readonly constraint: Constraint;
    readonly domains: SpreadDomains;
    readonly self: number;
  }[];
  readonly view: ClusterView;
  readonly countsNode: CountsNode;
}

/**
 * The skew is the number of matching pods in the node's domain, including this pod, minus the number in the domain with
 * the fewest:
 *
 *     zone a: ● ●    zone b: ●    maxSkew 1    →  only b accepts another pod (a would have 3, b 1)
 */
export const podTopologySpreadFilter = (
  defaults: readonly TopologySpreadConstraint[] = systemDefaults,
): FilterPlugin<FilterState> => ({
  name: 'PodTopologySpread',
  wakenBy: ['node-added', 'node-changed', 'node-removed', 'pod-added', 'pod-removed'],
  prepareFilter({ pod, traits }, view) {
    const constraints = constraintsFor(pod, 'DoNotSchedule', defaults, view);
    if (constraints.length === 0) return undefined;
    const eligible = view.nodes.filter((node) => hasKeys(constraints, node));
    const countsNode = countsNodeFor(pod);
    const spreads = constraints.map((constraint) => {
      const counts = view.count(constraint.query);
      const perDomain = new Map<string, number>();
      for (const { node, name, labels } of eligible) {
        if (!countsNode(constraint, node)) continue;
        const domain = labels[constraint.key] ?? '';
        perDomain.set(domain, (perDomain.get(domain) ?? 0) + counts.on(name));
      }
      const self = constraint.selector.matches(traits.labels) ? 1 : 0;
      return { constraint, domains: new SpreadDomains(perDomain), self };
    });
    return { spreads, view, countsNode };
  },
  isHelpedBy: ({ pod }, other, view) =>
    constraintsFor(pod, 'DoNotSchedule', defaults, view).some(({ query }) =>
      queryMatches(query, other.traits, (namespace) => view.namespaceLabels(namespace)),
    ),
  isUnresolvable: ({ spreads }, { labels }) => spreads.some(({ constraint }) => labels[constraint.key] === undefined),
  filter({ spreads }, node) {
    for (const { constraint, domains, self } of spreads) {
      const domain = node.labels[constraint.key];
      if (domain === undefined) {
        return "node(s) didn't match pod topology spread constraints (missing required label)";
      }
      const least = domains.size < constraint.minDomains ? 0 : domains.least;
      if (domains.of(domain) + self - least > constraint.maxSkew) {
        return "node(s) didn't match pod topology spread constraints";
      }
    }
    return undefined;
  },
  update({ spreads, view, countsNode }, node, other, sign) {
    const isEligible = spreads.every(({ constraint }) => node.labels[constraint.key] !== undefined);
    for (const { constraint, domains } of isEligible ? spreads : []) {
      const isMatch = queryMatches(constraint.query, other.traits, (namespace) => view.namespaceLabels(namespace));
      if (isMatch && countsNode(constraint, node.node)) domains.add(node.labels[constraint.key] ?? '', sign);
    }
  },
});

interface ScoreState {
  readonly constraints: readonly {
    readonly constraint: Constraint;
    readonly counts: TopologyCounts;
    readonly perDomain: ReadonlyMap<string, number>;
    readonly weight: number;
  }[];
  readonly ignored: ReadonlySet<NodeInfo>;
}

function scoreState(
  { pod }: PodInfo,
  view: ClusterView,
  feasible: readonly NodeInfo[],
  defaults: readonly TopologySpreadConstraint[],
): ScoreState | undefined {
  const constraints = constraintsFor(pod, 'ScheduleAnyway', defaults, view);
  if (constraints.length === 0) return undefined;
  // with Kubernetes' default constraints, nodes without a zone label are still scored, so pods spread over hosts
  const needsKeys = defaults !== systemDefaults || Boolean(pod.spec?.topologySpreadConstraints?.length);
  const ignored = new Set(needsKeys ? feasible.filter((node) => !hasKeys(constraints, node)) : []);
  const countsNode = countsNodeFor(pod);
  return {
    ignored,
    constraints: constraints.map((constraint) => {
      const { key } = constraint;
      const isHost = key === hostnameLabel;
      const counts = view.count(constraint.query);
      const perDomain = new Map<string, number>();
      for (const node of isHost ? [] : feasible) {
        // as in Kubernetes, the nodes without the label count as one more domain when the weight is computed
        if (!ignored.has(node)) perDomain.set(node.labels[key] ?? '', 0);
      }
      for (const info of perDomain.size === 0 ? [] : view.nodes) {
        const { node, name, labels } = info;
        if (needsKeys && !hasKeys(constraints, info)) continue;
        const before = perDomain.get(labels[key] ?? '');
        if (before === undefined || labels[key] === undefined || !countsNode(constraint, node)) continue;
        perDomain.set(labels[key], before + counts.on(name));
      }
      const domains = isHost ? feasible.length - ignored.size : perDomain.size;
      return { constraint, counts, perDomain, weight: Math.log(domains + 2) };
    }),
  };
}

export const podTopologySpreadScore = (
  defaults: readonly TopologySpreadConstraint[] = systemDefaults,
): ScorePlugin<ScoreState> => ({
  name: 'PodTopologySpread',
  weight: 2,
  prepareScore: (pod, view, feasible) => scoreState(pod, view, feasible, defaults),
  /** the weighted number of matching pods in the node's domains; fewer is better */
  score({ constraints, ignored }, node) {
    if (ignored.has(node)) return 0;
    let sum = 0;
    for (const { constraint, counts, perDomain, weight } of constraints) {
      const domain = node.labels[constraint.key];
      if (domain === undefined) continue;
      const found = constraint.key === hostnameLabel ? counts.on(node.name) : (perDomain.get(domain) ?? 0);
      sum += found * weight + (constraint.maxSkew - 1);
    }
    return Math.round(sum);
  },
  normalize({ ignored }, scores, nodes) {
    const counted = scores.filter((_, i) => !ignored.has(nodes[i] as NodeInfo));
    const max = Math.max(0, ...counted);
    const min = Math.min(Infinity, ...counted);
    nodes.forEach((node, i) => {
      const score = scores[i] ?? 0;
      if (ignored.has(node)) scores[i] = 0;
      else scores[i] = max === 0 ? scoreMax : Math.floor((scoreMax * (max + min - score)) / max);
    });
  },
});
