import { isReady } from '../../../api/meta/conditions.ts';
import type { Node, Taint } from '../../../api/types/core-v1.ts';
import { uninitializedTaint } from '../node/plan.ts';

export const shutdownTaint = 'node.cloudprovider.kubernetes.io/shutdown';

const isTainted = ({ spec }: Node): boolean => spec?.taints?.some(({ key }) => key === shutdownTaint) === true;

/** True for an initialized node that is not ready or has the shutdown taint. The controller checks only such nodes. */
export const needsCheck = (node: Node): boolean =>
  (!isReady(node) || isTainted(node)) && !node.spec?.taints?.some(({ key }) => key === uninitializedTaint);

export type LifecycleAction = 'none' | 'delete' | { readonly taints: readonly Taint[] };

/** `machine` is the state of the node's machine according to the provider. It is ignored for a ready node. */
export function planLifecycle(node: Node, machine: 'runs' | 'off' | 'gone'): LifecycleAction {
  const taints = node.spec?.taints ?? [];
  const others = taints.filter(({ key }) => key !== shutdownTaint);
  if (isReady(node)) return isTainted(node) ? { taints: others } : 'none';
  if (machine === 'gone') return 'delete';
  if (machine === 'runs' || isTainted(node)) return 'none';
  return { taints: [...others, { key: shutdownTaint, effect: 'NoSchedule' }] };
}
