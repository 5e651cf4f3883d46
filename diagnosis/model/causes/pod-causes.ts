import { allContainerStatuses } from '../../../api/pods/containers.ts';
import type { Job } from '../../../api/types/batch-v1.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import { briefOf } from '../brief.ts';
import { conditionOf, type AnyObject } from '../object.ts';
import { bad, causeByRules, guess, lastEvent, note, suspicion, downgradeToNote, warning } from './cause.ts';
import type { Cause, Rule } from './cause.ts';
import {
  firstCause,
  kindIds,
  missingCause,
  msSince,
  nameOf,
  namespaceOf,
  abbreviatedList,
  builtInOwner,
  uidOf,
} from './cluster-view.ts';
import type { ClusterView } from './cluster-view.ts';
import { containerCause } from './container-causes.ts';
import { simulationCause } from './image-causes.ts';
import { withOutdatedAdvice } from './outdated-pod.ts';
import { schedulingCause } from './scheduling-causes.ts';
import { podSizeCause, resizeCause } from './size-causes.ts';
import { containersIn, requiredBy } from './spec-references.ts';
import { mountCause, podClaimCause } from './volume-causes.ts';

/** Once one container of a Job's pod has exited, the others usually exit within this time. */
const sidecarMsMax = 30_000;
/** A failed pod counts as replaced this long after its failure, if its ReplicaSet is healthy. */
const replacedMsMin = 600_000;

/** Rules that match the `reason: message` of a pod that the kubelet has terminated or rejected. */
const failureRules: readonly Rule[] = [
  [
    /^Evicted.*(exceeds|exceeded) (the|its) .*limit/is,
    'was evicted: it wrote more to disk than its limit allows',
    'Raise the limit for ephemeral-storage or the sizeLimit of the emptyDir, or write less.',
    'spec.containers',
  ],
  [
    /^Evicted/,
    'was evicted: its node ran out of resources',
    guess('Set resource requests, so that pods get nodes with enough room. Delete the pod to dismiss this.'),
  ],
  [
    /^DeadlineExceeded/,
    'exceeded its deadline',
    'Raise activeDeadlineSeconds, or find out why it is slow.',
    'spec.activeDeadlineSeconds',
  ],
  [
    /^OutOf([^:]+)/,
    'was refused by its node, which has too little free $1',
    'Lower the request, or remove nodeName so that the scheduler chooses a node.',
    'spec.containers',
  ],
  [
    /^SysctlForbidden/,
    'was refused by its node, which does not allow a sysctl that the pod sets',
    'Remove the sysctl, or allow it in the kubelet.',
    'spec.securityContext.sysctls',
  ],
  [
    /^(NodeAffinity|NodePorts|PodOS\w+|AppArmor|TaintToleration|UnexpectedAdmissionError)/,
    'was refused by its node ($1)',
    'Fix what the message describes, or remove nodeName so that the scheduler chooses a node.',
    'spec',
  ],
  [/^(Terminated|NodeShutdown|Shutdown)/, 'was ended by the shutdown of its node', 'Delete the pod to dismiss this.'],
];

const sandboxRules: readonly Rule[] = [
  [
    /runtime.?class|handler|no runtime for/i,
    'its node lacks the runtime of its RuntimeClass',
    'Remove runtimeClassName, or install that runtime on the node.',
    'spec.runtimeClassName',
  ],
  [
    /sysctl|\/proc\/sys/i,
    "the node cannot set one of the pod's sysctls",
    'Correct or remove the sysctl.',
    'spec.securityContext.sysctls',
  ],
  [
    /no (free )?IP address|exhausted/i,
    'its node has no free pod address',
    "Remove pods from the node, or enlarge the node's pod range.",
  ],
  [/network|cni/i, "the node cannot set up the pod's network", guess('Check the network plugin on the node.')],
  [
    /^/,
    "the node cannot create the pod's sandbox",
    "Fix what the message describes, or check the node's container runtime.",
  ],
];

/** Returns a cause if the pod's node is not ready. The cause is reported as a symptom of the node's problem. */
export function nodeDownCause({ spec }: Pod, cluster: ClusterView): Cause | undefined {
  const node = cluster.get(kindIds.Node, '', spec?.nodeName ?? '');
  if (node === undefined || conditionOf(node, 'Ready')?.status === 'True') return undefined;
  return bad(
    `is on the node ${nameOf(node)}, which is not ready`,
    'The node does not report the status of its pods.',
    'Repair the node, or delete it.',
    { follows: [uidOf(node)] },
  );
}

function containersCause(pod: Pod, cluster: ClusterView): Cause | undefined {
  const statuses = allContainerStatuses(pod);
  const causes = containersIn(pod.spec).flatMap(([container, path]) => {
    // a sidecar cannot fail a pod: the kubelet stops it after the other containers have ended
    if (pod.status?.phase === 'Failed' && container.restartPolicy === 'Always') return [];
    const status = statuses.find(({ name }) => name === container.name);
    return (status && containerCause({ pod, container, path, status, cluster })) ?? [];
  });
  // prefer any other cause to a failed readiness probe, which is often just the effect of another container's crash
  return causes.find(({ field }) => !field?.endsWith('readinessProbe')) ?? causes[0];
}

function pendingCause(pod: Pod, cluster: ClusterView): Cause | undefined {
  const missing = firstCause(requiredBy(pod.spec, namespaceOf(pod)), (each) =>
    missingCause('cannot start', each, cluster),
  );
  const last = lastEvent(cluster.events(pod), 'FailedCreatePodSandBox', 'NetworkNotReady', 'Pulling', 'Pulled');
  const early =
    missing ??
    podClaimCause(pod, cluster) ??
    containersCause(pod, cluster) ??
    mountCause(pod, cluster) ??
    schedulingCause(pod, cluster);
  if (early !== undefined || last === undefined || last.reason === 'Pulled') return early;
  if (last.reason !== 'Pulling') return causeByRules(sandboxRules, 'cannot start: ', last.message);
  return warning(
    'waits for its image',
    last.message,
    guess('A large image takes a while. Otherwise check whether the node reaches the registry.'),
  );
}

function runningCause(pod: Pod, cluster: ClusterView): Cause | undefined {
  const statuses = pod.status?.containerStatuses ?? [];
  const done = statuses.find(({ state }) => msSince(state?.terminated?.finishedAt, cluster) > sidecarMsMax);
  const running = statuses.filter(({ state }) => state?.running !== undefined).map(({ name }) => name);
  if (done !== undefined && running.length > 0) {
    return suspicion(
      `may not finish: its container ${abbreviatedList(running)} keeps running`,
      `The container "${done.name}" has ended, but a pod ends only when all of its containers have ended.`,
      'If it is a sidecar, move it to initContainers, with restartPolicy: Always.',
      { field: 'spec.containers', explainsState: true },
    );
  }
  const ended = statuses.find(({ state }) => state?.terminated?.exitCode === 0);
  if (ended !== undefined && running.length > 0) {
    const why = `The container "${ended.name}" has ended.`;
    return warning('waits for its other containers to end', why, 'Wait a moment.');
  }
  const gate = pod.spec?.readinessGates?.find(
    ({ conditionType }) => conditionOf(pod as AnyObject, conditionType)?.status !== 'True',
  );
  return (
    gate &&
    warning(
      `is not ready: it waits for the readiness gate ${gate.conditionType}`,
      'Another program has to set this condition of the pod to True.',
      'Check that program, or remove the gate.',
      { field: 'spec.readinessGates' },
    )
  );
}

/**
 * True for a failed pod whose ReplicaSet is scaled to zero, or is healthy and had the failure a while ago.
 * Such a pod stays until it is deleted, but is no longer a problem.
 */
function isReplaced(pod: Pod, cluster: ClusterView): boolean {
  const owner = builtInOwner(pod, 'ReplicaSet');
  const set = owner && cluster.get(kindIds.ReplicaSet, namespaceOf(pod), owner.name);
  if (set?.spec?.['replicas'] === 0) return true;
  const times = (pod.status?.conditions ?? []).map(({ lastTransitionTime }) => lastTransitionTime ?? '');
  const failedAt = times.sort().at(-1) || pod.metadata?.creationTimestamp;
  return set !== undefined && briefOf(set).level === 'good' && msSince(failedAt, cluster) > replacedMsMin;
}

function jobOf(pod: Pod, cluster: ClusterView): Job | undefined {
  const owner = builtInOwner(pod, 'Job');
  return owner && cluster.get<Job>('jobs.batch', namespaceOf(pod), owner.name);
}

function failedCause(pod: Pod, cluster: ClusterView): Cause | undefined {
  const { reason = '', message = '' } = pod.status ?? {};
  const cause = causeByRules(failureRules, '', `${reason}: ${message}`) ?? containersCause(pod, cluster);
  const { active, startTime, conditions } = jobOf(pod, cluster)?.status ?? {};
  if (cause !== undefined && active)
    return { ...cause, level: 'wait', why: `${cause.why} The Job is running another pod now.` };
  if (cause !== undefined && startTime && !conditions?.some(({ status }) => status === 'True'))
    return { ...cause, why: `${cause.why} The Job has not given up yet.` };
  if (!isReplaced(pod, cluster)) return cause;
  const advice = 'Other pods have replaced it. Delete the pod to dismiss this.';
  return note(`had a pod that ${cause?.what ?? 'has failed'}`, cause?.why ?? message, advice, { explainsState: true });
}

function currentCause(pod: Pod, cluster: ClusterView): Cause | undefined {
  const { phase } = pod.status ?? {};
  if (phase === 'Succeeded') return undefined;
  if (phase === 'Failed') return failedCause(pod, cluster);
  const down = nodeDownCause(pod, cluster);
  if (down !== undefined) return down;
  if (phase !== 'Running') return pendingCause(pod, cluster);
  // a container's last exit does not matter while a volume keeps it from starting again
  const unmounted = pod.status?.containerStatuses?.some(({ state }) => !state?.running) && mountCause(pod, cluster);
  if (unmounted) return unmounted;
  return containersCause(pod, cluster) ?? runningCause(pod, cluster) ?? resizeCause(pod) ?? simulationCause(pod);
}

/**
 * If the pod fails for lack of memory or disk, and a quantity in its spec seems to lack its unit, reports that quantity
 * as the cause. If the pod has no problem, the suspicious quantity is reported only as a note.
 */
function withSizeCause(cause: Cause | undefined, { spec, status }: Pod): Cause | undefined {
  const size = status?.phase === 'Succeeded' ? undefined : podSizeCause(spec);
  if (size === undefined || cause?.level !== 'bad') return cause ?? (size && downgradeToNote(size));
  const isEffect =
    /memory|disk|sandbox|code 137|create its container/.test(cause.what) && !size.field?.includes('requests');
  return isEffect ? { ...size, level: 'bad', why: `${size.why} The pod ${cause.what}.`, since: cause.since } : cause;
}

/** Returns why a pod does not work; undefined if it does, or if the cause is unknown. */
export function podCause(pod: Pod, cluster: ClusterView): Cause | undefined {
  const cause = withSizeCause(currentCause(pod, cluster), pod);
  return cause && withOutdatedAdvice(cause, pod, cluster);
}
