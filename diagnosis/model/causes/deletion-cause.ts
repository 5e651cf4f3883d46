import { cleanupFinalizer } from '../../../api/crd/definition-status.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import { claimProtection, volumeProtection } from '../../../api/volumes/binding.ts';
import { ageText } from '../age.ts';
import { conditionOf, conditionsOf, groupOf, type AnyObject } from '../object.ts';
import { bad, guess, suspicion, warning, type Cause } from './cause.ts';
import { msSince, nameOf, namespaceOf, abbreviatedList, type ClusterView } from './cluster-view.ts';
import { nodeDownCause } from './pod-causes.ts';

/** A deletion is not reported until it has taken this long. For a pod, this time starts after its grace period. */
export const deletionMsMax = 10_000;
/**
 * A terminating pod is reported as slow if its remaining grace period is longer than this.
 * A deletion that waits for a finalizer or a namespace's content counts as stuck after this time.
 */
const graceMsMax = 120_000;
const effect = 'cannot be deleted';

function podCause(pod: Pod, lateMs: number, cluster: ClusterView): Cause {
  return (
    nodeDownCause(pod, cluster) ??
    bad('does not end', `It should have ended ${ageText(lateMs)} ago.`, `Check the kubelet on ${pod.spec?.nodeName}.`)
  );
}

/** Returns a cause if the controller reports that Services still have addresses from a deleted ServiceCIDR. */
function serviceCidrCause(range: AnyObject): Cause | undefined {
  const ready = conditionOf(range, 'Ready');
  if (ready?.reason !== 'Terminating') return undefined;
  const { apiVersion, kind, spec } = range;
  const copy = JSON.stringify({ apiVersion, kind, metadata: { generateName: `${nameOf(range)}-` }, spec });
  return bad(
    `${effect}: Services still have addresses from it`,
    `${ready.message}.`,
    `A deletion cannot be undone. To keep the range, create a copy: \`echo '${copy}' | kubectl create -f -\`.`,
  );
}

function finalizerCause(object: AnyObject, finalizers: readonly string[], cluster: ClusterView): Cause {
  const more = { field: 'metadata.finalizers' };
  if (finalizers.includes(claimProtection)) {
    const users = abbreviatedList(cluster.usersOf(object));
    return warning(
      `${effect}: pods still use it`,
      users ? `It is kept while pods mount it: ${users}.` : 'It is kept while any pod mounts it, even a finished pod.',
      'Delete those pods, or their workload.',
      more,
    );
  }
  if (finalizers.includes(volumeProtection))
    return warning(
      `${effect}: a claim still uses it`,
      'It is kept while it is bound.',
      'Delete its PersistentVolumeClaim.',
      more,
    );
  if (finalizers.includes('foregroundDeletion'))
    return warning(
      'waits for the deletion of the objects that it owns',
      'It was deleted in the foreground.',
      'Look at those objects.',
      { ...more, follows: [] },
    );
  // never advise removing this finalizer, because the objects that the user wants to keep would be deleted
  if (finalizers.includes('orphan'))
    return warning(
      'waits until the objects that it owns are released',
      'It was deleted with `--cascade=orphan`.',
      'Wait. The deletion also waits while any kind cannot be listed, for example because its conversion webhook is gone.',
      more,
    );
  const instances = finalizers.includes(cleanupFinalizer) ? cluster.links(nameOf(object), '') : [];
  if (instances.length > 0)
    return warning(
      `${effect}: objects of its kind remain`,
      `It is kept until these are gone: ${abbreviatedList(instances.map(({ name }) => name))}.`,
      `Look at their finalizers: \`kubectl get ${nameOf(object)} -A -o yaml\`.`,
      { ...more, follows: instances.map(({ uid }) => uid) },
    );
  const inUse = finalizers.includes('networking.k8s.io/service-cidr-finalizer') ? serviceCidrCause(object) : undefined;
  if (inUse !== undefined) return inUse;
  const deletedMs = msSince(object.metadata?.deletionTimestamp, cluster);
  const what = `${effect}: the finalizer ${abbreviatedList(finalizers)} keeps it`;
  const why = 'It is marked for deletion, but the responsible controller has not removed the finalizer.';
  if (deletedMs < graceMsMax) return warning(what, why, 'Wait, because a clean-up can take minutes.', more);
  const type = [object.kind?.toLowerCase(), groupOf(object)].filter(Boolean).join('.');
  const place = namespaceOf(object) && ` -n ${namespaceOf(object)}`;
  const patch = `kubectl patch${place} ${type} ${nameOf(object)} --type merge -p '{"metadata":{"finalizers":null}}'`;
  return bad(
    what,
    why,
    guess(`That controller is stuck or gone. If you are sure that it is gone, skip its clean-up: \`${patch}\`.`),
    more,
  );
}

/** Returns why a deleted object is still there; undefined while that is normal. */
export function deletionCause(object: AnyObject, cluster: ClusterView): Cause | undefined {
  const { deletionTimestamp, deletionGracePeriodSeconds = 0, finalizers = [] } = object.metadata ?? {};
  const lateMs = msSince(deletionTimestamp, cluster);
  const leftMs = Date.parse(deletionTimestamp ?? '') - cluster.nowMs;
  if (leftMs > graceMsMax && deletionGracePeriodSeconds * 1000 - leftMs > deletionMsMax) {
    return suspicion(
      'is slow to terminate',
      `It has not stopped yet, and may take another ${ageText(leftMs)}.`,
      'Make the program end on SIGTERM, shorten its preStop hook, or lower terminationGracePeriodSeconds.',
      { field: 'spec.terminationGracePeriodSeconds' },
    );
  }
  if (lateMs < deletionMsMax) return undefined;
  const isPod = object.kind === 'Pod' && groupOf(object) === '';
  // until its kubelet sets the grace period to 0, a pod would remain even without its finalizers
  const nodeDown = isPod && deletionGracePeriodSeconds > 0 ? nodeDownCause(object as Pod, cluster) : undefined;
  if (finalizers.length > 0) return nodeDown ?? finalizerCause(object, finalizers, cluster);
  if (isPod) return podCause(object as Pod, lateMs, cluster);
  const reasons = conditionsOf(object).filter(({ status, type }) => status === 'True' && type.startsWith('Namespace'));
  const why = reasons.map(({ message }) => `${message}.`).join(' ') || `It was deleted ${ageText(lateMs)} ago.`;
  return bad(
    `${effect}: something in it remains`,
    why,
    'Remove the objects or the finalizers that remain, or repair the API that does not answer.',
    { level: lateMs < graceMsMax ? 'wait' : 'bad' },
  );
}
