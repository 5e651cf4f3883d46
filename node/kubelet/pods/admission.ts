import { hostPortsOf, portsClash } from '../../../api/pods/host-ports.ts';
import { nodeMatchesPod } from '../../../api/pods/node-selection.ts';
import { podRequests, type Amounts } from '../../../api/pods/pod-resources.ts';
import { untoleratedTaint } from '../../../api/pods/tolerations.ts';
import { qosClassOf } from '../../../api/pods/qos-class.ts';
import type { Node, Pod } from '../../../api/types/core-v1.ts';
import { isCritical } from '../eviction/rank-pods.ts';
import { isExtended } from '../node/node-object.ts';
import type { Failure } from '../plan/pod-record.ts';

const osLabel = 'kubernetes.io/os';

function osFailure({ metadata, spec }: Pod, node: Node): Failure | undefined {
  const os = node.metadata?.labels?.[osLabel] ?? 'linux';
  if ((metadata?.labels?.[osLabel] ?? os) !== os) {
    const message = `Failed to admit pod as the \`${osLabel}\` label doesn't match node label`;
    return { reason: 'PodOSSelectorNodeLabelDoesNotMatch', message };
  }
  if ((spec?.os?.name ?? os) === os) return undefined;
  return { reason: 'PodOSNotSupported', message: "Failed to admit pod as the OS field doesn't match node OS" };
}

/** Returns why the labels or taints of a node exclude a pod. */
export function nodeFailure(pod: Pod, node: Node): Failure | undefined {
  if (!nodeMatchesPod(node, pod)) {
    return { reason: 'NodeAffinity', message: 'Predicate NodeAffinity failed' };
  }
  if (untoleratedTaint(node.spec?.taints, pod.spec?.tolerations, ['NoExecute'])) {
    return { reason: 'TaintToleration', message: 'Predicate TaintToleration failed' };
  }
  return undefined;
}

const memoryPressure = 'MemoryPressure';

/**
 * Returns why a node under resource pressure refuses a pod. It accepts critical pods.
 * If only memory is short, it also accepts pods that are not BestEffort or that tolerate the memory-pressure taint.
 */
export function pressureFailure(pod: Pod, pressures: ReadonlySet<string>): Failure | undefined {
  if (pressures.size === 0 || isCritical(pod)) return undefined;
  if (pressures.size === 1 && pressures.has(memoryPressure)) {
    const taint = { key: 'node.kubernetes.io/memory-pressure', effect: 'NoSchedule' };
    const tolerates = untoleratedTaint([taint], pod.spec?.tolerations, [taint.effect]) === undefined;
    if (qosClassOf(pod) !== 'BestEffort' || tolerates) return undefined;
  }
  return { reason: 'Evicted', message: `The node had condition: [${[...pressures].join(' ')}]. ` };
}

/**
 * Returns why a pod does not fit on this node next to the other pods. The reasons match those of Kubernetes. The
 * kubelet checks this itself, because the scheduler may have had stale data, or a user may have set `nodeName`.
 */
export function admissionFailure(
  pod: Pod,
  others: readonly Pod[],
  node: Node,
  allocatable: Amounts,
): Failure | undefined {
  const refused = osFailure(pod, node);
  if (refused) return refused;
  const out = (name: string, requested: number, used: number, capacity: number): Failure => ({
    reason: `OutOf${name}`,
    message: `Node didn't have enough resource: ${name}, requested: ${requested}, used: ${used}, capacity: ${capacity}`,
  });
  const podsMax = allocatable['pods'] ?? 0;
  if (others.length + 1 > podsMax) return out('pods', 1, others.length, podsMax);
  for (const [name, requested] of Object.entries(podRequests(pod))) {
    // skip extended resources that the kubelet does not know: a user has written them into the node's status, and only
    // the scheduler counts them
    if (isExtended(name) && !(name in allocatable)) continue;
    const used = others.reduce((sum, other) => sum + (podRequests(other)[name] ?? 0), 0);
    const capacity = allocatable[name] ?? 0;
    if (requested > 0 && used + requested > capacity) return out(name, requested, used, capacity);
  }
  const excluded = nodeFailure(pod, node);
  if (excluded) return excluded;
  const taken = others.flatMap(hostPortsOf);
  if (hostPortsOf(pod).some((port) => taken.some((other) => portsClash(port, other)))) {
    return { reason: 'NodePorts', message: 'Predicate NodePorts failed' };
  }
  return undefined;
}
