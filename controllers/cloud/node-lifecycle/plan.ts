import { isReady } from '../../../api/meta/conditions.ts';
import { hasTaint } from '../../../api/pods/tolerations.ts';
import type { Node, Taint } from '../../../api/types/core-v1.ts';
import { isUninitialized } from '../node/plan.ts';

export const shutdownTaint = 'node.cloudprovider.kubernetes.io/shutdown';

/** True for an initialized node that is not ready or has the shutdown taint. The controller checks only such nodes. */
export const needsCheck = (node: Node): boolean =>
  (!isReady(node) || hasTaint(node, shutdownTaint)) && !isUninitialized(node);

export type LifecycleAction = 'none' | 'delete' | { readonly taints: readonly Taint[] };

/** `machine` is the state of the node's machine according to the provider. It is ignored for a ready node. */
export function planLifecycle(node: Node, machine: 'runs' | 'off' | 'gone'): LifecycleAction {
  const taints = node.spec?.taints ?? [];
  const others = taints.filter(({ key }) => key !== shutdownTaint);
  if (isReady(node)) return hasTaint(node, shutdownTaint) ? { taints: others } : 'none';
  if (machine === 'gone') return 'delete';
  if (machine === 'runs' || hasTaint(node, shutdownTaint)) return 'none';
  return { taints: [...others, { key: shutdownTaint, effect: 'NoSchedule' }] };
}
