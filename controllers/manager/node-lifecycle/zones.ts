import type { Node } from '../../../api/types/core-v1.ts';
import { isEvicting, readyStatus } from './plan.ts';

/**
 * kube-controller-manager's --unhealthy-zone-threshold, --large-cluster-size-threshold, --secondary-node-eviction-rate.
 */
const unhealthyShare = 0.55;
const largeZoneNodes = 50;
const secondaryRate = 0.01;

/** A rate limit for evictions in a zone. It is a token bucket with a burst of one node. */
export interface ZoneBudget {
  readonly tokens: number;
  readonly atMs: number;
}

export interface EvictionInput {
  readonly nodes: readonly Node[];
  readonly budgets: ReadonlyMap<string, ZoneBudget>;
  /** nodes that an earlier plan put in `mayEvict`; the cache may not show their NoExecute taint yet */
  readonly allowed: ReadonlySet<string>;
  readonly nowMs: number;
  /** nodes per second */
  readonly rate: number;
}

export interface EvictionPlan {
  /** nodes that may get or keep the taint that evicts pods */
  readonly mayEvict: Set<string>;
  readonly budgets: Map<string, ZoneBudget>;
}

function zoneOf(node: Node): string {
  const labels = node.metadata?.labels ?? {};
  // the deprecated label wins, as in Kubernetes' GetZoneKey
  const valueOf = (name: string): string =>
    labels[`failure-domain.beta.kubernetes.io/${name}`] ?? labels[`topology.kubernetes.io/${name}`] ?? '';
  return `${valueOf('region')}:${valueOf('zone')}`;
}

const countsForHealth = ({ metadata }: Node): boolean =>
  metadata?.labels?.['node.kubernetes.io/exclude-disruption'] === undefined;

type ZoneState = 'normal' | 'partial' | 'full';

export function zoneState(nodes: readonly Node[]): ZoneState {
  const bad = nodes.filter((node) => readyStatus(node) !== 'True').length;
  if (bad > 0 && bad === nodes.length) return 'full';
  return bad > 2 && bad / nodes.length >= unhealthyShare ? 'partial' : 'normal';
}

const rateOf = (state: ZoneState, nodes: number, rate: number): number =>
  state !== 'partial' ? rate : nodes > largeZoneNodes ? secondaryRate : 0;

/**
 * Limits evictions. If many nodes of a zone are unready, evictions there stop, or slow down in a large zone. They also
 * stop if all nodes of all zones are unready, because the likely cause is then this controller's network connection.
 */
export function planEvictions(input: EvictionInput): EvictionPlan {
  const zones = Map.groupBy(input.nodes, zoneOf);
  const plan: EvictionPlan = { mayEvict: new Set(), budgets: new Map() };
  const isBlackout = zoneState(input.nodes.filter(countsForHealth)) === 'full';
  for (const [zone, nodes] of zones) {
    const counted = nodes.filter(countsForHealth);
    const rate = rateOf(zoneState(counted), counted.length, input.rate);
    const before = input.budgets.get(zone) ?? { tokens: 1, atMs: input.nowMs };
    let tokens = Math.min(1, before.tokens + ((input.nowMs - before.atMs) / 1000) * rate);
    for (const node of isBlackout ? [] : nodes) {
      if (readyStatus(node) === 'True') continue;
      const name = node.metadata?.name ?? '';
      if (!isEvicting(node) && !input.allowed.has(name)) {
        if (tokens < 1 || rate === 0) continue;
        tokens -= 1;
      }
      plan.mayEvict.add(name);
    }
    plan.budgets.set(zone, { tokens, atMs: input.nowMs });
  }
  return plan;
}
