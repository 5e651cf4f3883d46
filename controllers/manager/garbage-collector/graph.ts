import type { ObjectMeta, OwnerReference } from '../../../api/types/meta-v1.ts';
import { resourceId } from '../../../client/discovery.ts';
import type { ResourceRef } from '../../../client/types.ts';

export const orphanFinalizer = 'orphan';
export const foregroundFinalizer = 'foregroundDeletion';

/** The address of an object in the API. */
export interface Identity {
  readonly apiVersion: string;
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
}

export interface GraphNode {
  readonly uid: string;
  identity: Identity;
  /** undefined while the node is virtual: an owner reference names an object that is unseen or deleted */
  ref: ResourceRef | undefined;
  owners: readonly OwnerReference[];
  /** uids of nodes that name this one as owner */
  readonly dependents: Set<string>;
  /** true if we have seen the object's removal. The server cannot confirm that once the object's CRD is gone too */
  isGone: boolean;
  isBeingDeleted: boolean;
  /** true during a foreground deletion, which waits until the blocking dependents are deleted */
  isDeletingDependents: boolean;
}

/** Objects to check after a change. */
export interface Effects {
  /** uids of objects for which we must check that they and their owners still exist */
  readonly examine: Set<string>;
  /** uids of owners whose dependents must be orphaned */
  readonly orphan: Set<string>;
  /** dependents whose owner is in another namespace */
  readonly misplaced: Misplaced[];
}

export interface Misplaced {
  readonly dependent: GraphNode;
  readonly owner: OwnerReference;
}

const noEffects = (): Effects => ({ examine: new Set(), orphan: new Set(), misplaced: [] });

/** A namespaced owner can own objects only in its own namespace. */
const isMisplaced = ({ identity: { namespace } }: GraphNode, dependent: GraphNode): boolean =>
  namespace !== '' && namespace !== dependent.identity.namespace;
const isSameIdentity = (a: Omit<Identity, 'namespace'>, b: Omit<Identity, 'namespace'>): boolean =>
  a.name === b.name && a.kind === b.kind && a.apiVersion === b.apiVersion;

/**
 * The graph of owners and dependents, by uid.
 * Invariant: `a.dependents` contains `b` exactly when `b.owners` names `a`.
 * Every named owner has a node, even if it is virtual.
 *
 *     deployment d ── owns ── replicaset r ── owns ── pod p
 *     remove(d)  →  examine r  (its owner is gone: r is deleted, which examines p in turn)
 */
export class OwnerGraph {
  readonly #nodes = new Map<string, GraphNode>();

  get(uid: string): GraphNode | undefined {
    return this.#nodes.get(uid);
  }

  get size(): number {
    return this.#nodes.size;
  }

  dependentsOf(node: GraphNode): GraphNode[] {
    return [...node.dependents].flatMap((uid) => this.#nodes.get(uid) ?? []);
  }

  /**
   * The dependents that block their owner's foreground deletion.
   * Dependents in other namespaces do not count: they may never be deleted, and would block it forever.
   */
  blockingDependentsOf(node: GraphNode): GraphNode[] {
    return this.dependentsOf(node).filter(
      (dependent) =>
        !isMisplaced(node, dependent) &&
        dependent.owners.some((owner) => owner.uid === node.uid && owner.blockOwnerDeletion),
    );
  }

  /** Records an added or changed object, and returns the objects to check. */
  upsert(ref: ResourceRef, apiVersion: string, kind: string, metadata: ObjectMeta): Effects {
    const effects = noEffects();
    const { uid = '', namespace = '', name = '', ownerReferences = [], deletionTimestamp, finalizers = [] } = metadata;
    const node = this.#nodes.get(uid) ?? this.#insert(uid, { apiVersion, kind, namespace, name });
    const isFirstSeen = node.ref === undefined;
    node.ref = ref;
    node.isGone = false;
    node.identity = { apiVersion, kind, namespace, name };
    if (isFirstSeen) for (const dependent of this.dependentsOf(node)) this.#checkReference(node, dependent, effects);
    this.#relink(node, ownerReferences, effects);
    const isLeaving = deletionTimestamp !== undefined;
    if (isLeaving && finalizers.includes(orphanFinalizer)) effects.orphan.add(uid);
    // Examine on every change: a second delete can add the finalizer back, and after a relist we may not see
    // that it was removed in between.
    const isWaiting = isLeaving && finalizers.includes(foregroundFinalizer);
    if (isWaiting) effects.examine.add(uid);
    if (isWaiting && !node.isDeletingDependents)
      for (const dependent of node.dependents) effects.examine.add(dependent);
    node.isDeletingDependents = isWaiting;
    node.isBeingDeleted ||= isLeaving;
    return effects;
  }

  /** Removes a deleted object. Returns the objects to check: its dependents, and its owners in foreground deletion. */
  remove(uid: string): Effects {
    const effects = noEffects();
    const node = this.#nodes.get(uid);
    if (!node) return effects;
    for (const dependent of node.dependents) effects.examine.add(dependent);
    for (const owner of node.owners) {
      this.#unlink(owner.uid, uid);
      if (this.#nodes.get(owner.uid)?.isDeletingDependents) effects.examine.add(owner.uid);
    }
    // The removed object stays as a virtual node while dependents name it as their owner.
    if (node.dependents.size > 0)
      Object.assign(node, {
        ref: undefined,
        owners: [],
        isGone: true,
        isBeingDeleted: false,
        isDeletingDependents: false,
      });
    else this.#nodes.delete(uid);
    return effects;
  }

  /**
   * Drops the objects of a resource that is no longer watched. They may still exist, so each one with dependents stays
   * as a virtual node, to be looked up when its kind is served again.
   */
  forget(ref: ResourceRef): Effects {
    const effects = noEffects();
    for (const node of this.#nodes.values()) {
      if (!node.ref || resourceId(node.ref) !== resourceId(ref)) continue;
      for (const uid of this.remove(node.uid).examine) if (!node.dependents.has(uid)) effects.examine.add(uid);
      node.isGone = false;
      if (node.dependents.size > 0) effects.examine.add(node.uid);
    }
    return effects;
  }

  #insert(uid: string, identity: Identity): GraphNode {
    const node: GraphNode = {
      uid,
      identity,
      ref: undefined,
      owners: [],
      dependents: new Set(),
      isGone: false,
      isBeingDeleted: false,
      isDeletingDependents: false,
    };
    this.#nodes.set(uid, node);
    return node;
  }

  #relink(node: GraphNode, owners: readonly OwnerReference[], effects: Effects): void {
    const before = node.owners;
    node.owners = owners;
    for (const was of before) {
      const is = owners.find((owner) => owner.uid === was.uid);
      if (!is) this.#unlink(was.uid, node.uid);
      // An owner no longer waits for this object if the reference is removed or loses `blockOwnerDeletion`.
      const isReleased = was.blockOwnerDeletion && !is?.blockOwnerDeletion;
      if (isReleased && this.#nodes.get(was.uid)?.isDeletingDependents) effects.examine.add(was.uid);
    }
    for (const reference of owners) {
      const { uid, apiVersion, kind, name } = reference;
      const was = before.find((owner) => owner.uid === uid);
      const isNew = was === undefined;
      const known = this.#nodes.get(uid);
      const owner = known ?? this.#insert(uid, { apiVersion, kind, name, namespace: node.identity.namespace });
      owner.dependents.add(node.uid);
      // The owner is virtual, so check whether it exists.
      if (!owner.ref && isNew) effects.examine.add(uid);
      // Check an old reference too: the last check may have missed it, if a relist hides that it was briefly removed.
      if (owner.isDeletingDependents || (!owner.ref && !isNew)) effects.examine.add(node.uid);
      if (isNew || !isSameIdentity(was, reference)) this.#checkReference(owner, node, effects);
    }
  }

  /**
   * Queues the dependent for a check with the server if its reference has the owner's uid but another name, kind or API
   * version, or if the owner is in another namespace. Such an owner may count as missing.
   */
  #checkReference(owner: GraphNode, dependent: GraphNode, effects: Effects): void {
    if (!owner.ref) return;
    const references = dependent.owners.filter(({ uid }) => uid === owner.uid);
    const [first] = references;
    if (first && isMisplaced(owner, dependent)) effects.misplaced.push({ dependent, owner: first });
    else if (references.every((reference) => isSameIdentity(reference, owner.identity))) return;
    effects.examine.add(dependent.uid);
  }

  #unlink(ownerUid: string, dependentUid: string): void {
    const owner = this.#nodes.get(ownerUid);
    owner?.dependents.delete(dependentUid);
    if (owner && !owner.ref && owner.dependents.size === 0) this.#nodes.delete(ownerUid);
  }
}
