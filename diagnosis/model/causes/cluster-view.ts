import { mirrorAnnotation } from '../../../api/validation/pod-annotations.ts';
import type { LabelMatcher } from '../../../api/meta/labels.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import type { ObjectMeta } from '../../../api/types/meta-v1.ts';
import { closest } from '../../../base/text/suggest.ts';
import { groupOf, type AnyObject, type ObjectLink } from '../object.ts';
import { bad, warning, type Cause, type EventNote } from './cause.ts';

export interface WithMetadata {
  readonly metadata?: ObjectMeta;
}

/**
 * A cluster at one moment. Kinds are ids such as `deployments.apps`. The namespace '' means all namespaces, and is also
 * used for cluster-scoped kinds.
 */
export interface ClusterView {
  readonly nowMs: number;
  /** False if the objects of this kind could not be read. An object may then exist even if `get` finds none. */
  knows(kind: string, namespace: string): boolean;
  links(kind: string, namespace: string): readonly ObjectLink[];
  // oxlint-disable-next-line no-unnecessary-type-parameters -- the kind decides the type
  get<T = AnyObject>(kind: string, namespace: string, name: string): T | undefined;
  /**
   * Returns the selected pods that have not ended and are not being deleted. Pods with the same owner and state count
   * as duplicates, and only one of them is returned.
   */
  pods(namespace: string, selector: LabelMatcher): readonly Pod[];
  /** Returns the first selected pod, in any state, or the first Job whose pod template matches the selector. */
  firstMatch(kind: 'pods' | typeof jobKind, namespace: string, selector: LabelMatcher): AnyObject | undefined;
  /** Returns the objects of a kind that have this name, in the order of their namespaces. */
  namesakes(kind: string, name: string): readonly ObjectLink[];
  /** Returns the names of the workloads whose scheduled pods use a PersistentVolumeClaim. */
  usersOf(claim: WithMetadata): readonly string[];
  /** Returns the object's top-level owner, or the object itself if it has no owner. */
  rootOf(object: WithMetadata): ObjectLink;
  /** Returns an object's events, oldest first. If `container` is given, omits events about other containers. */
  events(object: WithMetadata, container?: string): readonly EventNote[];
  /**
   * Computes a value once for the checks of all objects, and again after an object of `kind` has changed. `compute`
   * must read no other kind and no events, and `what` must name all its other inputs.
   */
  cached<T>(kind: string, what: string, compute: () => T): T;
}

export const jobKind = 'jobs.batch';

export const namespaceOf = ({ metadata }: WithMetadata): string => metadata?.namespace ?? '';
export const nameOf = ({ metadata }: WithMetadata): string => metadata?.name ?? '';
export const uidOf = ({ metadata }: WithMetadata): string => metadata?.uid ?? '';
/** Returns the uid that an object's events name. Those of a mirror pod name its static pod. */
export const eventUidOf = (object: WithMetadata | undefined): string | undefined =>
  object?.metadata?.annotations?.[mirrorAnnotation] ?? object?.metadata?.uid;

/** Returns the reference to an owner of a built-in workload kind. A custom resource may have the same `kind`. */
export const builtInOwner = ({ metadata }: WithMetadata, kind: string): { readonly name: string } | undefined =>
  metadata?.ownerReferences?.find((owner) => owner.kind === kind && !groupOf(owner).includes('.'));

/** Returns the time since a timestamp; 0 without one. */
export const msSince = (time: string | null | undefined, { nowMs }: ClusterView): number =>
  Math.max(0, nowMs - Date.parse(time ?? '')) || 0;

// oxlint-disable-next-line no-unnecessary-type-parameters -- the kind decides the type
export const listOf = <T = AnyObject>(cluster: ClusterView, kind: string, namespace = ''): readonly T[] =>
  cluster.cached(kind, `objects in ${namespace}`, () =>
    cluster.links(kind, namespace).flatMap((link) => cluster.get<T>(kind, link.namespace, link.name) ?? []),
  );

const namedMax = 5;

/** Joins up to `namedMax` distinct names, and counts the rest: `a, b, c, d, e and 3 more`. */
export function abbreviatedList(all: Iterable<string>): string {
  const names = [...new Set(all)];
  const more = names.length - namedMax;
  return names.slice(0, namedMax).join(', ') + (more > 0 ? ` and ${more} more` : '');
}

/** Returns the first cause that `causeOf` finds. */
export function firstCause<T>(
  items: readonly T[] | undefined,
  causeOf: (item: T, index: number) => Cause | undefined,
): Cause | undefined {
  for (const [index, item] of (items ?? []).entries()) {
    const cause = causeOf(item, index);
    if (cause !== undefined) return cause;
  }
  return undefined;
}

/** The ids of the kinds that objects can refer to by name. */
export const kindIds = {
  ClusterRole: 'clusterroles.rbac.authorization.k8s.io',
  ConfigMap: 'configmaps',
  Deployment: 'deployments.apps',
  Gateway: 'gateways.gateway.networking.k8s.io',
  GatewayClass: 'gatewayclasses.gateway.networking.k8s.io',
  IngressClass: 'ingressclasses.networking.k8s.io',
  Node: 'nodes',
  PersistentVolume: 'persistentvolumes',
  PersistentVolumeClaim: 'persistentvolumeclaims',
  PodGroup: 'podgroups.scheduling.k8s.io',
  PriorityClass: 'priorityclasses.scheduling.k8s.io',
  ReplicaSet: 'replicasets.apps',
  ReplicationController: 'replicationcontrollers',
  ResourceClaim: 'resourceclaims.resource.k8s.io',
  ResourceClaimTemplate: 'resourceclaimtemplates.resource.k8s.io',
  Role: 'roles.rbac.authorization.k8s.io',
  RuntimeClass: 'runtimeclasses.node.k8s.io',
  Secret: 'secrets',
  Service: 'services',
  ServiceAccount: 'serviceaccounts',
  StatefulSet: 'statefulsets.apps',
  StorageClass: 'storageclasses.storage.k8s.io',
  ValidatingAdmissionPolicy: 'validatingadmissionpolicies.admissionregistration.k8s.io',
} as const;

export interface Reference {
  readonly kind: keyof typeof kindIds;
  /** '' for kinds without namespaces */
  readonly namespace: string;
  readonly name: string;
  /** the path of the field that contains the name */
  readonly field?: string;
}

/**
 * Returns a hint about a missing object: a similar name, the same name in another namespace, or, for a cluster-scoped
 * kind, the names that exist.
 */
function alternativeTo({ kind, namespace, name }: Reference, cluster: ClusterView): string {
  const here = cluster
    .links(kindIds[kind], namespace)
    .filter((link) => link.namespace === namespace)
    .map((link) => link.name);
  const elsewhere = cluster.namesakes(kindIds[kind], name).find((link) => link.namespace !== namespace);
  const similar = closest(name, here);
  if (elsewhere !== undefined) return ` There is one in the namespace ${elsewhere.namespace}.`;
  if (similar !== undefined && similar !== name) return ` Did you mean ${similar}?`;
  return namespace === '' && here.length > 0 && here.length <= namedMax ? ` It has ${here.join(', ')}.` : '';
}

/** The cause for a reference to an object that is known to be absent. `effect` is a phrase such as `cannot start`. */
export function absenceCause(effect: string, reference: Reference, cluster: ClusterView): Cause {
  const { kind, namespace, name, field } = reference;
  const place = namespace === '' ? 'The cluster' : `The namespace ${namespace}`;
  return bad(
    `${effect}: the ${kind} ${name} does not exist`,
    `${place} has no ${kind} ${name}.${alternativeTo(reference, cluster)}`,
    `Create the ${kind}${namespace === '' ? '' : ` in ${namespace}`}, or correct its name.`,
    { field },
  );
}

/** Returns a cause if the reference names an object that does not exist. */
export function missingCause(effect: string, reference: Reference, cluster: ClusterView): Cause | undefined {
  const { kind, namespace, name } = reference;
  const id = kindIds[kind];
  const isMissing = name !== '' && cluster.knows(id, namespace) && cluster.get(id, namespace, name) === undefined;
  return isMissing ? absenceCause(effect, reference, cluster) : undefined;
}

/**
 * A cause may come from an outdated event or status. If `cause` reports a missing object that now exists, returns a
 * cause that says so; otherwise returns `cause`.
 */
export function rechecked(cause: Cause, namespace: string, cluster: ClusterView): Cause {
  const [, word = '', name = ''] = /the (\w+) (\S+) does not exist$/.exec(cause.what) ?? [];
  const [kind, id] = Object.entries(kindIds).find(([each]) => each.toLowerCase() === word.toLowerCase()) ?? [];
  if (id === undefined || cluster.get(id, word.endsWith('Class') ? '' : namespace, name) === undefined) return cause;
  return warning(
    `waits for the next try: the ${kind} ${name} was missing, but exists now`,
    cause.why,
    'Wait. The pause between tries can be several minutes.',
  );
}
