import { nodeMatchesPod } from '../../../api/pods/node-selection.ts';
import { untoleratedTaint } from '../../../api/pods/tolerations.ts';
import type { DaemonSet } from '../../../api/types/apps-v1.ts';
import type { Node, Pod, Toleration } from '../../../api/types/core-v1.ts';
import { daemonSets } from '../../../client/resources.ts';
import { podFromTemplate } from '../pod-from-template.ts';
import { revisionLabel } from '../revision-history.ts';

const nameField = 'metadata.name';

/** Daemons tolerate taints of unhealthy nodes, because a daemon may be needed to repair the node. */
function daemonTolerations(set: DaemonSet): Toleration[] {
  const on = (condition: string, effect: string): Toleration => ({
    key: `node.kubernetes.io/${condition}`,
    operator: 'Exists',
    effect,
  });
  const defaults = [
    on('not-ready', 'NoExecute'),
    on('unreachable', 'NoExecute'),
    on('disk-pressure', 'NoSchedule'),
    on('memory-pressure', 'NoSchedule'),
    on('pid-pressure', 'NoSchedule'),
    on('unschedulable', 'NoSchedule'),
    ...(set.spec?.template.spec?.hostNetwork ? [on('network-unavailable', 'NoSchedule')] : []),
  ];
  const own = (set.spec?.template.spec?.tolerations ?? []).filter(
    ({ key, effect }) => !defaults.some((other) => other.key === key && other.effect === effect),
  );
  return [...own, ...defaults];
}

/** Creates the pod for one node. Its affinity makes the scheduler choose that node. */
export function daemonPod(set: DaemonSet, node: string, hash: string): Pod {
  const { metadata, spec } = podFromTemplate(daemonSets, set, set.spec?.template);
  const nodeSelectorTerms = [{ matchFields: [{ key: nameField, operator: 'In', values: [node] }] }];
  const nodeAffinity = {
    ...spec?.affinity?.nodeAffinity,
    requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms },
  };
  const generation = set.metadata?.annotations?.['deprecated.daemonset.template.generation'];
  const labels = {
    ...metadata?.labels,
    [revisionLabel]: hash,
    ...(generation !== undefined && { 'pod-template-generation': generation }),
  };
  return {
    metadata: { ...metadata, labels },
    spec: spec && {
      ...spec,
      affinity: { ...spec.affinity, nodeAffinity },
      tolerations: daemonTolerations(set),
    },
  };
}

/** The pod's node: the one it runs on, or the one its node affinity names. */
export function nodeOf({ spec }: Pod): string | undefined {
  if (spec?.nodeName) return spec.nodeName;
  const required = spec?.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution;
  const fields = (required?.nodeSelectorTerms ?? []).flatMap(({ matchFields = [] }) => matchFields);
  return fields.find(({ key }) => key === nameField)?.values?.[0];
}

/**
 * Returns a function that tells whether a node may get a new daemon pod, and whether it may keep an existing one. A
 * NoSchedule taint blocks new pods, but does not evict existing ones.
 */
export function suitability(set: DaemonSet): (node: Node) => { mayRun: boolean; mayStay: boolean } {
  const template = set.spec?.template.spec;
  const tolerations = daemonTolerations(set);
  const pod: Pod = { spec: { ...template, containers: [] } };
  return (node) => {
    const matchesNodeName = !template?.nodeName || template.nodeName === node.metadata?.name;
    if (!matchesNodeName || !nodeMatchesPod(node, pod)) return { mayRun: false, mayStay: false };
    const blockingTaint = untoleratedTaint(node.spec?.taints, tolerations, ['NoSchedule', 'NoExecute']);
    const evictingTaint = untoleratedTaint(node.spec?.taints, tolerations, ['NoExecute']);
    return { mayRun: !blockingTaint, mayStay: !evictingTaint };
  };
}
