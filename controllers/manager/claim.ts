import type { LabelMatcher } from '../../api/meta/labels.ts';
import type { OwnerReference } from '../../api/types/meta-v1.ts';
import { tryEach } from '../../base/try-each.ts';
import { ifFound, isInvalid } from '../../client/api-errors.ts';
import { replaceLists } from '../../client/conflicts.ts';
import { apiVersionOf } from '../../client/resources.ts';
import { controllerOf, type KubeObject, type ResourceClient, type ResourceRef } from '../../client/types.ts';

export function controllerRef(ref: ResourceRef, owner: KubeObject): OwnerReference {
  return {
    apiVersion: apiVersionOf(ref),
    kind: ref.kind,
    name: owner.metadata?.name ?? '',
    uid: owner.metadata?.uid ?? '',
    controller: true,
    blockOwnerDeletion: true,
  };
}

export interface Claim<T extends KubeObject, O extends KubeObject> {
  readonly owner: O;
  readonly ownerResource: ResourceClient<O>;
  readonly matcher: LabelMatcher;
  readonly candidates: readonly T[];
  readonly resource: ResourceClient<T>;
  /** added to adopted objects and removed from released ones */
  readonly finalizer?: string;
}

/** Decides whether an owner adopts, releases or ignores an object. Has no side effects. */
function claimDecision(
  owner: KubeObject,
  object: KubeObject,
  matches: boolean,
): 'keep' | 'release' | 'adopt' | 'ignore' {
  const controller = controllerOf(object);
  const isOwnerLeaving = owner.metadata?.deletionTimestamp !== undefined;
  if (controller) {
    if (controller.uid !== owner.metadata?.uid) return 'ignore';
    if (matches) return 'keep';
    return isOwnerLeaving ? 'ignore' : 'release';
  }
  if (isOwnerLeaving || !matches || object.metadata?.deletionTimestamp !== undefined) return 'ignore';
  return 'adopt';
}

/** Returns the owner's objects. It adopts matching orphans and releases objects that no longer match. */
export async function claimObjects<T extends KubeObject, O extends KubeObject>(claim: Claim<T, O>): Promise<T[]> {
  const decided = Object.groupBy(claim.candidates, (object) =>
    claimDecision(claim.owner, object, claim.matcher.matches(object.metadata?.labels)),
  );
  const { keep: kept = [], adopt: orphans = [], release: strays = [] } = decided;
  // Before the first adoption, get the owner from the API server: the cache may not show its deletion yet.
  if (orphans.length > 0) await assertOwnerStays(claim.ownerResource, claim.owner);
  await tryEach([...strays, ...orphans], async (object) => {
    if (controllerOf(object)) return release(claim, object);
    const adopted = await adopt(claim, object);
    if (adopted) kept.push(adopted);
  });
  return kept;
}

/** Call this before `owner` becomes an object's owner. Throws if the server shows that it is deleted. */
export async function assertOwnerStays<O extends KubeObject>(resource: ResourceClient<O>, owner: O): Promise<void> {
  const { name = '', namespace, uid } = owner.metadata ?? {};
  const fresh = await resource.get(name, namespace);
  if (fresh.metadata?.uid !== uid) throw new Error(`original ${resource.ref.kind} ${namespace}/${name} is gone`);
  if (fresh.metadata?.deletionTimestamp) throw new Error(`${namespace}/${name} has just been deleted`);
}

function adopt<T extends KubeObject, O extends KubeObject>(claim: Claim<T, O>, object: T): Promise<T | undefined> {
  const reference = controllerRef(claim.ownerResource.ref, claim.owner);
  const others = (object.metadata?.ownerReferences ?? []).filter((o) => o.uid !== reference.uid);
  const finalizers = [...finalizersBut(object, claim.finalizer), ...(claim.finalizer ? [claim.finalizer] : [])];
  return patchOwners(claim.resource, object, [...others, reference], claim.finalizer ? finalizers : undefined);
}

async function release<T extends KubeObject, O extends KubeObject>(claim: Claim<T, O>, object: T): Promise<void> {
  const others = (object.metadata?.ownerReferences ?? []).filter((o) => o.uid !== claim.owner.metadata?.uid);
  const finalizers = claim.finalizer ? finalizersBut(object, claim.finalizer) : undefined;
  await patchOwners(claim.resource, object, others, finalizers).catch((error: unknown) => {
    // As in Kubernetes, 422 does not fail the sync: the object may have been recreated with another uid.
    if (!isInvalid(error)) throw error;
  });
}

const finalizersBut = (object: KubeObject, finalizer: string | undefined): string[] =>
  (object.metadata?.finalizers ?? []).filter((name) => name !== finalizer);

/**
 * Replaces the owners of an object, and its finalizers if they are given. Returns undefined if the object is gone.
 * Throws on a conflict or a refusal, so that the work queue retries the sync.
 */
export function patchOwners<T extends KubeObject>(
  resource: ResourceClient<T>,
  object: T,
  owners: readonly OwnerReference[],
  finalizers?: string[],
): Promise<T | undefined> {
  const lists = { ownerReferences: owners.length === 0 ? null : owners, ...(finalizers && { finalizers }) };
  return ifFound(
    replaceLists(resource, object, 'metadata', lists, ['/metadata/labels', '/metadata/deletionTimestamp']),
  );
}
