import { isReady } from '../../../api/meta/conditions.ts';
import { isPodFinished } from '../../../api/pods/pod-phase.ts';
import { hasTaint, outOfServiceTaint } from '../../../api/pods/tolerations.ts';
import type { Node, Pod } from '../../../api/types/core-v1.ts';
import { createdMs } from '../../../api/meta/kube-object.ts';

export interface PodGcInput {
  readonly pods: readonly Pod[];
  nodeNamed(name: string): Node | undefined;
  /** node name → the monotonic time at which the node was first found missing */
  readonly missingSinceMs: ReadonlyMap<string, number>;
  readonly nowMs: number;
  readonly quarantineMs: number;
  /** 0 or less: no limit */
  readonly terminatedPodsMax: number;
}

export interface PodGcPlan {
  /** names of missing nodes that pods refer to */
  readonly missingNodes: Set<string>;
  /** pods whose node has been missing for `quarantineMs`. The caller asks the API server whether it is really gone */
  readonly orphaned: Pod[];
  /** terminating pods that no kubelet will remove: they have no node, or their node is out of service */
  readonly abandoned: Pod[];
  /** finished pods to delete to stay within `terminatedPodsMax`: evicted pods first, then the oldest */
  readonly excess: Pod[];
}

const isOutOfService = (node: Node): boolean => !isReady(node) && hasTaint(node, outOfServiceTaint);

const isEvicted = ({ status }: Pod): boolean => status?.phase === 'Failed' && status.reason === 'Evicted';

export function planPodGc(input: PodGcInput): PodGcPlan {
  const missingNodes = new Set<string>();
  const orphaned: Pod[] = [];
  for (const pod of input.pods) {
    const node = pod.spec?.nodeName ?? '';
    if (node === '' || input.nodeNamed(node)) continue;
    missingNodes.add(node);
    const since = input.missingSinceMs.get(node);
    if (since !== undefined && input.nowMs - since >= input.quarantineMs) orphaned.push(pod);
  }
  const abandoned = input.pods.filter(
    ({ metadata, spec }) =>
      metadata?.deletionTimestamp && (!spec?.nodeName || isOutOfService(input.nodeNamed(spec.nodeName) ?? {})),
  );
  const finished = input.pods.filter((pod) => isPodFinished(pod) && !pod.metadata?.deletionTimestamp);
  const count = input.terminatedPodsMax > 0 ? Math.max(0, finished.length - input.terminatedPodsMax) : 0;
  const excess = finished
    .sort((a, b) => Number(isEvicted(b)) - Number(isEvicted(a)) || createdMs(a) - createdMs(b))
    .slice(0, count);
  return { missingNodes, orphaned, abandoned, excess };
}
