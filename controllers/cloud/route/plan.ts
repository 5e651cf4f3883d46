import { conditionOf } from '../../../api/meta/conditions.ts';
import { podRangesOf } from '../../../api/pods/pod-ranges.ts';
import type { Node, NodeCondition } from '../../../api/types/core-v1.ts';
import type { Route } from '../provider.ts';

const idOf = ({ node, cidr }: Route): string => `${node} ${cidr}`;

function without(routes: readonly Route[], others: readonly Route[]): Route[] {
  const ids = new Set(others.map(idOf));
  return routes.filter((route) => !ids.has(idOf(route)));
}

export interface RoutePlan {
  readonly create: readonly Route[];
  readonly delete: readonly Route[];
}

/**
 * Returns the routes to create and to delete. `isOurs` tells whether a CIDR belongs to the cluster. Routes for other
 * CIDRs are never deleted.
 */
export function planRoutes(
  nodes: readonly Node[],
  routes: readonly Route[],
  isOurs: (cidr: string) => boolean,
): RoutePlan {
  const wanted = nodes.flatMap((node) => podRangesOf(node).map((cidr) => ({ node: node.metadata?.name ?? '', cidr })));
  return {
    create: without(wanted, routes),
    delete: without(routes, wanted).filter(({ cidr }) => isOurs(cidr)),
  };
}

/**
 * Returns a node's new NetworkUnavailable condition. It becomes False once the node has its routes, so that pods can be
 * scheduled there. Returns undefined if the node's condition is already correct, or if it has no pod CIDR yet.
 */
export function networkCondition(node: Node, hasRoute: boolean, now: string): NodeCondition | undefined {
  const before = conditionOf(node, 'NetworkUnavailable');
  const wanted = hasRoute ? 'False' : 'True';
  if (before?.status === wanted || podRangesOf(node).length === 0) return undefined;
  const [reason, message] = hasRoute
    ? ['RouteCreated', 'RouteController created a route']
    : ['NoRouteCreated', 'RouteController failed to create a route'];
  return {
    type: 'NetworkUnavailable',
    status: wanted,
    reason,
    message,
    lastHeartbeatTime: now,
    lastTransitionTime: now,
  };
}
