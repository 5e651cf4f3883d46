import { allContainerStatuses } from '../../../api/pods/containers.ts';
import type { PersistentVolumeClaim, Pod } from '../../../api/types/core-v1.ts';
import { ageText } from '../age.ts';
import { briefOf, faultyCondition } from '../brief.ts';
import { groupOf, type AnyObject } from '../object.ts';
import { bad, note, unknownId, downgradeToNote, warning, type Cause } from './cause.ts';
import { apiServiceCause, nodeCause, policyBindingCause, roleBindingCause, webhookCause } from './cluster-causes.ts';
import { msSince, type ClusterView } from './cluster-view.ts';
import { deletionCause } from './deletion-cause.ts';
import { simulationCause } from './image-causes.ts';
import { cronJobCause, isSuperseded, jobCause } from './job-causes.ts';
import { policyCause } from './network-policies.ts';
import { podCause } from './pod-causes.ts';
import { gatewayCause, ingressCause } from './route-causes.ts';
import { autoscalerCause, budgetCause } from './scaling-causes.ts';
import { serviceCause } from './service-causes.ts';
import { podSizeCause, resizeCause, sizeCause } from './size-causes.ts';
import { claimCause, waitsForPod } from './volume-causes.ts';
import { workloadCause } from './workload-causes.ts';

/** An object that has not been ready for this long counts as broken, even without a known cause. */
const readyMsMax = 300_000;

/** Operators report these reasons for a resource that was deliberately stopped or has finished. */
const restReasons = /^(Paused|Suspended|Hibernat(ed|ing)|Stopped|Scaled(ToZero|Down)|Completed)$/;

function claimSizeCause({ spec }: PersistentVolumeClaim): Cause | undefined {
  const cause = sizeCause('storage request', spec?.resources?.requests?.['storage'], 'spec.resources.requests.storage');
  return cause && downgradeToNote(cause);
}

/** The check for each kind, by `group/Kind`. Each function takes an object of its own kind. */
const checks: Readonly<Record<string, (object: never, cluster: ClusterView) => Cause | undefined>> = {
  '/Node': nodeCause,
  '/PersistentVolumeClaim': (claim: PersistentVolumeClaim, cluster) =>
    claimCause(claim, cluster) ?? claimSizeCause(claim),
  '/Pod': podCause,
  '/ReplicationController': workloadCause,
  '/Service': serviceCause,
  'admissionregistration.k8s.io/MutatingWebhookConfiguration': webhookCause,
  'admissionregistration.k8s.io/ValidatingAdmissionPolicyBinding': policyBindingCause,
  'admissionregistration.k8s.io/ValidatingWebhookConfiguration': webhookCause,
  'apiregistration.k8s.io/APIService': apiServiceCause,
  'apps/DaemonSet': workloadCause,
  'apps/Deployment': workloadCause,
  'apps/ReplicaSet': workloadCause,
  'apps/StatefulSet': workloadCause,
  'autoscaling/HorizontalPodAutoscaler': autoscalerCause,
  'batch/CronJob': cronJobCause,
  'batch/Job': jobCause,
  'gateway.networking.k8s.io/GRPCRoute': gatewayCause,
  'gateway.networking.k8s.io/Gateway': gatewayCause,
  'gateway.networking.k8s.io/HTTPRoute': gatewayCause,
  'networking.k8s.io/Ingress': ingressCause,
  'networking.k8s.io/NetworkPolicy': policyCause,
  'policy/PodDisruptionBudget': budgetCause,
  'rbac.authorization.k8s.io/ClusterRoleBinding': roleBindingCause,
  'rbac.authorization.k8s.io/RoleBinding': roleBindingCause,
};

const typeOf = (object: AnyObject): string => `${groupOf(object)}/${object.kind}`;

/**
 * True if the object must be checked even without a Warning event. False for healthy pods, which make up most of a
 * large cluster.
 */
export function needsCheck(object: AnyObject): boolean {
  if (briefOf(object).level !== 'good') return true;
  if (typeOf(object) !== '/Pod') return typeOf(object) in checks;
  const pod = object as Pod;
  if ((podSizeCause(pod.spec) ?? resizeCause(pod) ?? simulationCause(pod)) !== undefined) return true;
  return allContainerStatuses(pod).some(({ restartCount }) => restartCount > 0);
}

/** Estimates from an object's fields the time at which it broke. */
export function brokenSince(object: AnyObject): string {
  const { deletionTimestamp, creationTimestamp, managedFields = [] } = object.metadata ?? {};
  // no condition says when a workload lost a pod, but its status is written only when it changes
  const isWorkload = checks[typeOf(object)] === workloadCause || typeOf(object) === 'batch/Job';
  const writes = managedFields.filter(({ subresource }) => isWorkload || subresource !== 'status');
  const written = writes.map(({ time }) => time ?? '');
  const reported = faultyCondition(object)?.lastTransitionTime ?? '';
  const changed = Date.parse(reported) > 0 ? reported : undefined;
  return deletionTimestamp ?? changed ?? written.sort().at(-1) ?? creationTimestamp ?? '';
}

/**
 * True if the object's state looks wrong but needs no action: a later attempt has succeeded, nothing uses the object,
 * or it was stopped on purpose.
 */
function isAtRest(object: AnyObject, cluster: ClusterView): boolean {
  const phase = object.status?.['phase'];
  if (typeOf(object) === '/PersistentVolumeClaim') return waitsForPod(object as PersistentVolumeClaim, cluster);
  if (typeOf(object) === '/PersistentVolume') return phase === 'Released';
  if (groupOf(object).includes('.') && restReasons.test(briefOf(object).text)) return true;
  return (object.kind === 'Job' || phase === 'Failed') && isSuperseded(object, cluster);
}

/** Returns a generic cause. It is used if an object is not in its desired state and no check finds the reason. */
function unknownCause(object: AnyObject, cluster: ClusterView): Cause {
  const { level, text } = briefOf(object);
  const forMs = msSince(brokenSince(object), cluster);
  const condition = faultyCondition(object);
  const said =
    condition?.message ||
    object.status?.['message'] ||
    cluster.events(object).findLast(({ isWarning }) => isWarning)?.message;
  const why = `Its state is ${text}.${typeof said === 'string' ? ` ${said}` : ''}`;
  const more = { id: unknownId, follows: [] };
  if (level === 'bad' && typeof said === 'string') {
    return bad(
      `reports a failure: ${text}`,
      said,
      'Its controller reports this. The events, and the log of that controller, may tell more.',
      more,
    );
  }
  if (level === 'wait' && forMs < readyMsMax)
    return warning('is not ready yet', why, 'Wait a moment. Its events show the progress.', more);
  return bad(
    `has not been ready for ${ageText(forMs)}, cause unknown`,
    why,
    'Read its events, and the log of its controller.',
    more,
  );
}

/**
 * Runs the check for the object's kind. Catches its errors, because a custom resource may have any shape, and a check
 * that throws must not hide the other problems.
 */
function knownCause(object: AnyObject, cluster: ClusterView): Cause | undefined {
  try {
    return checks[typeOf(object)]?.(object as never, cluster);
  } catch (error) {
    const level = briefOf(object).level === 'good' ? 'good' : 'wait';
    return note('could not be checked', String(error), 'Look at its status and events.', { level });
  }
}

/**
 * Returns why an object does not work. An object whose state (`briefOf`) is not `good` always gets a cause of level
 * `wait` or `bad`, except in three cases: `isAtRest` holds, its known cause has `explainsState` set, or it is being
 * deleted and the deletion is not overdue.
 */
export function causeOf(object: AnyObject, cluster: ClusterView): Cause | undefined {
  if (object.metadata?.deletionTimestamp !== undefined) return deletionCause(object, cluster);
  if (isAtRest(object, cluster)) return undefined;
  const known = knownCause(object, cluster);
  const isExplained =
    briefOf(object).level === 'good' ||
    (known !== undefined && (known.level !== 'good' || known.explainsState === true));
  return isExplained ? known : unknownCause(object, cluster);
}
