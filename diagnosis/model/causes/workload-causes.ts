import type { DaemonSet, Deployment, StatefulSet } from '../../../api/types/apps-v1.ts';
import type { Node, PodSpec, Service } from '../../../api/types/core-v1.ts';
import { briefOf } from '../brief.ts';
import { conditionOf, type AnyObject } from '../object.ts';
import { bad, causeByRules, guess, lastEvent, note, downgradeToNote, warning, type Cause, type Rule } from './cause.ts';
import { firstCause, kindIds, listOf, missingCause, nameOf, namespaceOf, rechecked, uidOf } from './cluster-view.ts';
import type { ClusterView, Reference, WithMetadata } from './cluster-view.ts';
import { selectionCause, taintCause } from './scheduling-causes.ts';
import { podSizeCause } from './size-causes.ts';
import { containersIn, requiredBy, servicesIn, settingsOf } from './spec-references.ts';
import { podSubPathCause } from './sub-path-causes.ts';

/**
 * Pods count as failing once their controller has replaced them this many times. Rollouts do not count.
 */
const replacementsMax = 5;
/** The generation counts all changes ever made, but an event counts only recent ones. */
const recentRolloutsMax = 30;

/** Maps the API server's rejection messages to a cause, advice and a field path, which is relative to the pod. */
const refusalRules: readonly Rule[] = [
  [
    /exceeded quota: ([^,]+)/,
    'the ResourceQuota $1 is used up',
    'Raise the quota, or ask for less. A rollout needs room for one more pod.',
  ],
  [
    /failed quota: ([^:]+): must specify/,
    'the ResourceQuota $1 demands requests or limits',
    'Set the resources that the message names in each container, or add a LimitRange with defaults.',
    'spec.containers',
  ],
  [
    /violates PodSecurity "([^":]+)/,
    'they violate the Pod Security level "$1" of the namespace',
    "Change the pod template as the message says, or change the namespace's label pod-security.kubernetes.io/enforce.",
    'spec',
  ],
  [
    /serviceaccount "([^"]+)" not found/,
    'the ServiceAccount $1 does not exist',
    'Run `kubectl create serviceaccount $1` in this namespace, or correct serviceAccountName.',
    'spec.serviceAccountName',
  ],
  [
    /failed calling webhook "([^"]+)"/,
    'the admission webhook $1 does not answer',
    guess("Repair the webhook's server or its certificate, as the message says, or delete its configuration."),
  ],
  [
    /admission webhook "([^"]+)" denied/,
    'the admission webhook $1 denies them',
    'Change the pod template as the message says.',
    'spec',
  ],
  [
    /ValidatingAdmissionPolicy '([^']+)'/,
    'the ValidatingAdmissionPolicy $1 denies them',
    'Change the pod template as the message says, or change the policy.',
    'spec',
  ],
  [
    /no PriorityClass with name (\S+)/,
    'the PriorityClass $1 does not exist',
    'Create it, or correct priorityClassName.',
    'spec.priorityClassName',
  ],
  [
    /RuntimeClass "([^"]+)" not found/,
    'the RuntimeClass $1 does not exist',
    'Create it, or correct runtimeClassName.',
    'spec.runtimeClassName',
  ],
  [
    /(usage|ratio) per (Container|Pod|PersistentVolumeClaim)/,
    'their resources are outside the LimitRange of the namespace',
    'Change the requests and limits as the message says, or change the LimitRange.',
    'spec.containers',
  ],
  [
    /must be less than or equal to (\S+) limit/,
    'their $1 request is above the default limit of a LimitRange',
    'Set a limit in the container, or lower the request.',
    'spec.containers',
  ],
  [/being terminated/, 'the namespace is being deleted', 'Wait until it is gone, and create it again.'],
  [/pvc (\S+) is being deleted/, 'the claim $1 is being deleted', 'Wait until it is gone, or check its finalizers.'],
  [/already exists/, 'an object with the same name exists', 'Delete or rename the object that the message names.'],
  [/ is invalid/, 'they are invalid', 'Correct the field that the message names.', 'spec'],
  [/^/, 'the API server refuses them', 'Fix what the message describes.', 'spec'],
];

/**
 * For a workload that has too few pods or Jobs, returns why the API server refuses to create them. `template` is the
 * path of the workload's pod template.
 */
export function refusalCause(object: AnyObject, cluster: ClusterView, template = 'spec.template'): Cause | undefined {
  const failure = conditionOf(object, 'ReplicaFailure');
  const event = lastEvent(
    cluster.events(object),
    'FailedCreate',
    'ReplicaSetCreateError',
    'SuccessfulCreate',
    'ScalingReplicaSet',
  );
  const message = failure?.status === 'True' ? failure.message : event?.isWarning ? event.message : undefined;
  const cause =
    message === undefined
      ? undefined
      : causeByRules(refusalRules, `cannot create ${object.kind === 'CronJob' ? 'Jobs' : 'pods'}: `, message);
  return (
    cause && rechecked({ ...cause, field: cause.field && `${template}.${cause.field}` }, namespaceOf(object), cluster)
  );
}

/**
 * Returns a cause if new pods of a template would fail, for example because they refer to a missing object.
 * The existing pods may still run.
 */
export function templateCause(
  owner: WithMetadata,
  spec: PodSpec | undefined,
  path: string,
  cluster: ClusterView,
): Cause | undefined {
  const namespace = namespaceOf(owner);
  const account: Reference = {
    kind: 'ServiceAccount',
    namespace,
    name: spec?.serviceAccountName ?? '',
    field: 'spec.serviceAccountName',
  };
  const missing = firstCause([account, ...requiredBy(spec, namespace)], (each) =>
    missingCause('cannot start its next pod', each, cluster),
  );
  const mistake = missing ?? podSizeCause(spec) ?? podSubPathCause(spec, namespace, cluster);
  if (mistake !== undefined) return downgradeToNote({ ...mistake, field: `${path}.${mistake.field}` });
  const callee = firstCause(containersIn(spec), ([container, field]) =>
    firstCause(servicesIn(settingsOf(container)), (each) =>
      missingCause('names an address that does not resolve', { ...each, field: `${path}.${field}` }, cluster),
    ),
  );
  return callee && downgradeToNote(callee);
}

function deploymentCause(deployment: Deployment): Cause | undefined {
  const { spec, status } = deployment;
  if (spec?.paused === true) {
    const explainsState = (status?.readyReplicas ?? 0) >= (spec.replicas ?? 1);
    return note(
      'is paused',
      'Changes of its template are not rolled out.',
      `Run \`kubectl rollout resume -n ${namespaceOf(deployment)} deployment/${nameOf(deployment)}\`.`,
      { level: explainsState ? 'good' : 'wait', explainsState, field: 'spec.paused', follows: [] },
    );
  }
  const progress = conditionOf(deployment as AnyObject, 'Progressing');
  if (progress?.status !== 'False') return undefined;
  return bad(
    'does not finish its rollout',
    progress.message ?? '',
    'Look at its newest pods, or go back with `kubectl rollout undo`.',
    { follows: [] },
  );
}

function statefulSetCause(set: StatefulSet, cluster: ClusterView): Cause | undefined {
  const { serviceName: name = '', updateStrategy, replicas = 1 } = set.spec ?? {};
  const namespace = namespaceOf(set);
  const field = 'spec.serviceName';
  const missing = missingCause('gives its pods no DNS names', { kind: 'Service', namespace, name, field }, cluster);
  if (missing !== undefined) return downgradeToNote(missing);
  const partition = updateStrategy?.rollingUpdate?.partition ?? 0;
  const isHeld = updateStrategy?.type === 'OnDelete' || partition > 0;
  if (isHeld && (set.status?.updatedReplicas ?? 0) < replicas) {
    const [why, advice] =
      partition > 0
        ? [`Its partition is ${partition}.`, 'Lower the partition.']
        : ['Its strategy is OnDelete.', 'Delete the pods to update them.'];
    return note('keeps pods with an older template', why, advice, { field: 'spec.updateStrategy' });
  }
  const service = cluster.get<Service>(kindIds.Service, namespace, name);
  if (service === undefined || service.spec?.clusterIP === 'None') return undefined;
  return note(
    `has the Service ${name}, which is not headless`,
    'Pods get DNS names of their own from a headless Service.',
    guess('Create the Service with clusterIP: None.'),
    { field },
  );
}

function daemonSetCause(set: DaemonSet, cluster: ClusterView): Cause | undefined {
  if (set.status?.desiredNumberScheduled !== 0) return undefined;
  const nodes = listOf<Node>(cluster, kindIds.Node);
  const pod = { metadata: { uid: uidOf(set) }, spec: set.spec?.template.spec };
  const cause = nodes.length === 0 ? undefined : (selectionCause(pod, nodes) ?? taintCause(pod, nodes));
  return (
    cause &&
    downgradeToNote({
      ...cause,
      what: cause.what.replace('cannot start', 'has no pods'),
      field: cause.field && `spec.template.${cause.field}`,
    })
  );
}

function ownCause(object: AnyObject, cluster: ClusterView): Cause | undefined {
  if (object.kind === 'Deployment') return deploymentCause(object as Deployment);
  if (object.kind === 'StatefulSet') return statefulSetCause(object as StatefulSet, cluster);
  return object.kind === 'DaemonSet' ? daemonSetCause(object as DaemonSet, cluster) : undefined;
}

/** If a StatefulSet or DaemonSet has replaced failed pods often, returns the message of the last such event. */
function repeatedReplacement(object: AnyObject, cluster: ClusterView): string | undefined {
  if (object.kind === 'DaemonSet') {
    // each pod has a new name, and so a new event
    const failures = cluster.events(object).filter(({ reason }) => reason === 'FailedDaemonPod');
    const byNode = Map.groupBy(failures, ({ message }) => / on node (\S+)/.exec(message)?.[1]);
    return byNode
      .values()
      .find(({ length }) => length >= replacementsMax)
      ?.at(-1)?.message;
  }
  const deleted = object.kind === 'StatefulSet' ? lastEvent(cluster.events(object), 'SuccessfulDelete') : undefined;
  const rollouts = Math.min(object.metadata?.generation ?? 0, recentRolloutsMax);
  return deleted && deleted.count - rollouts >= replacementsMax ? deleted.message : undefined;
}

/** Finds what is wrong with a Deployment, ReplicaSet, ReplicationController, StatefulSet or DaemonSet. */
export function workloadCause(object: AnyObject, cluster: ClusterView): Cause | undefined {
  const isHealthy = briefOf(object).level === 'good';
  const refusal = isHealthy ? undefined : refusalCause(object, cluster);
  if (refusal !== undefined) return refusal;
  const replaced = isHealthy ? undefined : repeatedReplacement(object, cluster);
  if (replaced !== undefined) {
    return bad(
      'replaces its pods again and again, because they fail',
      replaced,
      guess('Their node refuses or evicts them. `kubectl events --types Warning` says why.'),
    );
  }
  // the problems of an owned ReplicaSet are reported on its Deployment
  if (object.kind === 'ReplicaSet' && object.metadata?.ownerReferences !== undefined) return undefined;
  if (object.spec?.['replicas'] === 0)
    return note('is scaled to 0', 'It runs no pods.', 'Raise spec.replicas to start it.', { field: 'spec.replicas' });
  const { minReadySeconds = 0 } = (object as Deployment).spec ?? {};
  const { readyReplicas, numberReady, availableReplicas, numberAvailable } = object.status ?? {};
  const isWaiting = Number(readyReplicas ?? numberReady ?? 0) > Number(availableReplicas ?? numberAvailable ?? 0);
  if (!isHealthy && minReadySeconds > 0 && isWaiting) {
    return warning(
      `counts a pod as available only after ${minReadySeconds} s`,
      'Its pods have not been ready for that long yet.',
      'Wait, or lower minReadySeconds.',
      { field: 'spec.minReadySeconds', follows: [] },
    );
  }
  const own = ownCause(object, cluster);
  if (own !== undefined && (own.level !== 'good' || own.explainsState === true)) return own;
  return templateCause(object, (object as Deployment).spec?.template.spec, 'spec.template', cluster) ?? own;
}
