import { deepEqual } from '../../../api/meta/deep-equal.ts';
import { tryEach } from '../../../base/try-each.ts';
import type { ObjectMeta, OwnerReference } from '../../../api/types/meta-v1.ts';
import { ifFound, isConflict, isNotFound, isPathNotFound } from '../../../client/api-errors.ts';
import { replaceLists } from '../../../client/conflicts.ts';
import type { EventRecorder } from '../../../client/events.ts';
import { apiVersionOf } from '../../../client/resources.ts';
import type { KubeObject, ResourceClient, ResourceRef } from '../../../client/types.ts';
import type { Requeue } from '../../../client/work-queue.ts';
import { combinedController } from '../combined.ts';
import type { Controller, ControllerContext } from '../controller-context.ts';
import { keyReconciler, type Reconciler } from '../key-reconciler.ts';
import { periodicController, type PeriodicController } from '../periodic.ts';
import { OwnerGraph, foregroundFinalizer, orphanFinalizer } from './graph.ts';
import type { Effects, GraphNode, Misplaced } from './graph.ts';
import { Monitors, syncMsMax } from './monitors.ts';
import { ownerState, planItem, type ClassifiedOwner } from './plan.ts';

const workers = 10;
const retryUnsynced = { requeueAfterMs: 200 };
/**
 * Requeues an owner that exists but has not appeared in its watch yet.
 * Waiting for the event is not enough: while a watch reconnects, an object can be created and deleted unseen.
 */
const retryUnseen = { requeueAfterMs: 5_000 };
/**
 * An owner with an unknown kind triggers API discovery once, but not within this time after the last discovery.
 * (kube-controller-manager always waits for its next periodic discovery.)
 */
const discoveryPauseMs = 1_000;

type Action = () => Promise<Requeue>;

/** Like `ifFound`, but rejects if the server does not serve the resource, because the object may still exist. */
const unlessGone = <T>(request: Promise<T>): Promise<T | undefined> =>
  request.catch((error: unknown) => {
    if (isNotFound(error) && !isPathNotFound(error)) return undefined;
    throw error;
  });

/** Deletes objects without remaining owners, and implements foreground deletion and orphaning. */
export const garbageCollectorController = (context: ControllerContext, graph = new OwnerGraph()): Controller =>
  new GarbageCollector(context, graph).controller;

/** Tracks the owners of all objects in a graph. The delete queue and the orphan queue are keyed by uid. */
class GarbageCollector {
  readonly controller: Controller;
  readonly #context: ControllerContext;
  readonly #graph: OwnerGraph;
  readonly #monitors: Monitors;
  readonly #discovery: PeriodicController;
  readonly #examine: Reconciler;
  readonly #orphan: Reconciler;
  readonly #recorder: EventRecorder;
  /** the owners that have triggered a discovery */
  readonly #soughtOwners = new WeakSet<GraphNode>();
  /** the owners that wait for the next discovery before they orphan their dependents */
  readonly #waiting = new Set<GraphNode>();
  readonly #mayOrphan = new WeakSet<GraphNode>();
  /** counts the changes of CustomResourceDefinitions: all that we have seen, and those before the last discovery */
  readonly #definitionChanges = { seen: 0, discovered: 0 };
  /** by owner, the count when its foreground deletion began. It does not wait for later changes, which may never end */
  readonly #changesBefore = new WeakMap<GraphNode, number>();
  #discoveredMs = -Infinity;
  #startedMs: number | undefined;

  constructor(context: ControllerContext, graph: OwnerGraph) {
    this.#graph = graph;
    this.#context = context;
    this.#recorder = context.recorder('garbage-collector-controller');
    this.#monitors = new Monitors(context, (ref) => ({
      added: (object) => this.#changed(ref, object),
      updated: (_, object) => this.#changed(ref, object),
      deleted: (object) => this.#removed(object.metadata?.uid ?? ''),
      unwatched: () => this.#applyEffects(this.#graph.forget(ref)),
    }));
    this.#discovery = periodicController(context, context.settings.discoveryPeriodMs, (signal) =>
      this.#discover(signal),
    );
    this.#examine = keyReconciler(context, {
      name: 'garbage-collector-delete',
      workers,
      reconcile: (uid) => this.#whenSynced(() => this.#attemptToDelete(uid), syncMsMax),
    });
    this.#orphan = keyReconciler(context, {
      name: 'garbage-collector-orphan',
      workers,
      reconcile: (uid) => this.#whenSynced(() => this.#attemptToOrphan(uid)),
    });
    this.controller = combinedController(this.#discovery, this.#examine, this.#orphan, this.#monitors);
  }

  async #discover(signal: AbortSignal): Promise<void> {
    // Warn only about monitors that were unsynced before this discovery, because new ones have had no time to list.
    const earlier = new Set(this.#monitors.unsynced());
    this.#startedMs ??= this.#context.clock.monotonicMs();
    const waiting = [...this.#waiting];
    this.#waiting.clear();
    const { seen } = this.#definitionChanges;
    await this.#monitors.refresh(signal).finally(() => (this.#definitionChanges.discovered = seen));
    for (const node of waiting) {
      this.#mayOrphan.add(node);
      this.#orphan.enqueue(node.uid);
    }
    this.#discoveredMs = this.#context.clock.monotonicMs();
    const unsynced = this.#monitors.unsynced().filter((id) => earlier.has(id));
    if (unsynced.length > 0)
      this.#context.log.warn({ unsynced }, 'orphaning waits, because some resources cannot be listed');
  }

  async #whenSynced(action: Action, waitMsMax = Infinity): ReturnType<Action> {
    const isEarly = this.#context.clock.monotonicMs() < (this.#startedMs ?? 0) + waitMsMax;
    return isEarly && !this.#monitors.isSynced ? retryUnsynced : action();
  }

  #changed(ref: ResourceRef, object: KubeObject): void {
    if (ref.resource === 'customresourcedefinitions') this.#definitionChanges.seen++;
    this.#applyEffects(this.#graph.upsert(ref, apiVersionOf(ref), ref.kind, object.metadata ?? {}));
  }

  #removed(uid: string): void {
    this.#applyEffects(this.#graph.remove(uid));
  }

  #applyEffects(effects: Effects): void {
    for (const uid of effects.examine) this.#examine.enqueue(uid);
    for (const uid of effects.orphan) this.#orphan.enqueue(uid);
    for (const misplaced of effects.misplaced) this.#reportMisplaced(misplaced);
  }

  #reportMisplaced({ dependent: { ref, uid, identity }, owner }: Misplaced): void {
    if (!ref) return;
    const { namespace, name } = identity;
    const named = `[${owner.apiVersion}/${owner.kind}, namespace: ${namespace}, name: ${owner.name}, uid: ${owner.uid}]`;
    const message = `ownerRef ${named} does not exist in namespace "${namespace}"`;
    const object = { metadata: { name, namespace: namespace || undefined, uid } };
    this.#recorder.event(ref, object, 'Warning', 'OwnerRefInvalidNamespace', message);
  }

  #clientOf(ref: ResourceRef): ResourceClient<KubeObject> {
    return this.#context.client.resource<KubeObject>(ref, { metadataOnly: true });
  }

  async #attemptToDelete(uid: string): ReturnType<Action> {
    const node = this.#graph.get(uid);
    if (!node) return;
    if (node.isBeingDeleted && !node.isDeletingDependents) return;
    // Foreground deletion waits until new kinds are discovered and listed, because a dependent can be of any kind.
    const { seen, discovered } = this.#definitionChanges;
    const mayLackKinds = node.isDeletingDependents && this.#changesBefore.getOrInsert(node, seen) > discovered;
    if (mayLackKinds) this.#discovery.runSoon();
    const isSettled = this.#monitors.isSettled && !mayLackKinds;
    if (node.isDeletingDependents && !isSettled) return retryUnsynced;
    const isVirtual = node.ref === undefined;
    const ref = node.ref ?? this.#resolve(node.identity, node);
    const live = await this.#read(ref, node.identity.namespace, node.identity.name);
    if (live?.uid !== uid) {
      // A virtual node is an owner known only from references. We searched only one dependent's namespace for it, so
      // requeue all dependents, to search their namespaces too.
      if (isVirtual) for (const dependent of node.dependents) this.#examine.enqueue(dependent);
      else this.#removed(uid); // we missed the delete event
      return;
    }
    if (!node.ref) return retryUnseen;
    if (node.isDeletingDependents) {
      // `isSettled` is false here only if the foreground deletion began during the read above. In that case the watch
      // event for the deletion has already requeued the object.
      if (isSettled) await this.#deleteDependentsFirst(node, ref, live);
      return;
    }
    if (live.deletionTimestamp) return; // a user has deleted it meanwhile, perhaps with another policy
    const owners = await Promise.all(
      (live.ownerReferences ?? []).map((reference) => this.#classify(reference, live.namespace)),
    );
    const plan = planItem(live, owners, node.dependents.size > 0);
    if (plan.action === 'dropOwners') await this.#dropOwners(ref, live, (owner) => plan.owners.includes(owner));
    if (plan.action !== 'delete') return;
    const expected = plan.policy === 'Foreground' ? await this.#breakCycle(node, ref, live) : live;
    await this.#delete(ref, expected, plan.policy);
  }

  async #deleteDependentsFirst(node: GraphNode, ref: ResourceRef, live: ObjectMeta): Promise<void> {
    const blocking = this.#graph.blockingDependentsOf(node);
    if (blocking.length === 0) {
      await this.#removeFinalizer(ref, live, foregroundFinalizer);
      return;
    }
    for (const dependent of blocking) if (!dependent.isDeletingDependents) this.#examine.enqueue(dependent.uid);
  }

  /**
   * Clears `blockOwnerDeletion` to break a cycle, because two objects that wait for each other would never be deleted.
   * Returns `live` with the new owner references.
   */
  async #breakCycle(node: GraphNode, ref: ResourceRef, live: ObjectMeta): Promise<ObjectMeta> {
    if (!this.#graph.dependentsOf(node).some((dependent) => dependent.isDeletingDependents)) return live;
    const ownerReferences = (live.ownerReferences ?? []).map((owner) => ({ ...owner, blockOwnerDeletion: false }));
    await this.#patch(ref, live, 'ownerReferences', ownerReferences);
    return { ...live, ownerReferences };
  }

  async #classify(reference: OwnerReference, namespace: string | undefined): Promise<ClassifiedOwner> {
    // We cannot look up a namespaced owner of a cluster-scoped dependent. Like Kubernetes, keep the dependent.
    if (!namespace && this.#monitors.refOf(reference.apiVersion, reference.kind)?.namespaced)
      return { reference, state: 'solid' };
    const owner = this.#graph.get(reference.uid);
    if (owner?.isGone) return { reference, state: 'dangling' };
    const ref = this.#resolve(reference, owner);
    return { reference, state: ownerState(reference, await this.#read(ref, namespace ?? '', reference.name)) };
  }

  /** Throws for an unknown kind, which discovery may find later. The queue then retries the object. */
  #resolve({ apiVersion, kind }: Pick<OwnerReference, 'apiVersion' | 'kind'>, owner?: GraphNode): ResourceRef {
    const ref = this.#monitors.refOf(apiVersion, kind);
    if (ref) return ref;
    const isDue = this.#context.clock.monotonicMs() - this.#discoveredMs > discoveryPauseMs;
    if (owner && isDue && !this.#soughtOwners.has(owner)) {
      this.#soughtOwners.add(owner);
      this.#discovery.runSoon();
    }
    throw new Error(`API discovery has not found the owner kind ${apiVersion} ${kind}`);
  }

  async #read(ref: ResourceRef, namespace: string, name: string): Promise<ObjectMeta | undefined> {
    const request = this.#clientOf(ref).get(name, ref.namespaced ? namespace : '');
    // A cluster-scoped dependent gives us no namespace to look in. For a namespaced kind, that always causes a 404.
    const hasPath = !ref.namespaced || namespace !== '';
    return (await (hasPath ? unlessGone(request) : ifFound(request)))?.metadata;
  }

  async #attemptToOrphan(uid: string): ReturnType<Action> {
    const node = this.#graph.get(uid);
    if (!node?.ref) return;
    // A dependent of a kind that is newer than our last discovery would keep its reference, and be deleted later.
    if (!this.#mayOrphan.has(node)) {
      this.#waiting.add(node);
      this.#discovery.runSoon();
      return { requeueAfterMs: discoveryPauseMs }; // the discovery may fail
    }
    const live = await this.#read(node.ref, node.identity.namespace, node.identity.name);
    if (live?.uid !== uid) return;
    await tryEach(this.#graph.dependentsOf(node), async (dependent) => {
      if (!dependent.ref) return;
      const { namespace, name } = dependent.identity;
      const metadata = await this.#read(dependent.ref, namespace, name);
      if (metadata?.uid === dependent.uid)
        await this.#dropOwners(dependent.ref, metadata, (owner) => owner.uid === uid);
    });
    await this.#removeFinalizer(node.ref, live, orphanFinalizer);
  }

  async #dropOwners(ref: ResourceRef, live: ObjectMeta, isDropped: (owner: OwnerReference) => boolean): Promise<void> {
    const ownerReferences = (live.ownerReferences ?? []).filter((owner) => !isDropped(owner));
    if (ownerReferences.length === (live.ownerReferences ?? []).length) return;
    await this.#patch(ref, live, 'ownerReferences', ownerReferences);
  }

  async #removeFinalizer(ref: ResourceRef, live: ObjectMeta, finalizer: string): Promise<void> {
    if (!(live.finalizers ?? []).includes(finalizer)) return;
    const finalizers = (live.finalizers ?? []).filter((name) => name !== finalizer);
    await this.#patch(ref, live, 'finalizers', finalizers);
  }

  /** Replaces a list in the metadata. Fails if the list has changed since it was read. */
  async #patch(
    ref: ResourceRef,
    live: ObjectMeta,
    field: 'ownerReferences' | 'finalizers',
    list: unknown[],
  ): Promise<void> {
    const lists = { [field]: list.length === 0 ? null : list };
    await unlessGone(replaceLists(this.#clientOf(ref), { metadata: live }, 'metadata', lists));
  }

  async #delete(
    ref: ResourceRef,
    { name = '', namespace, uid, resourceVersion, ownerReferences, finalizers }: ObjectMeta,
    propagationPolicy: 'Foreground' | 'Background' | 'Orphan',
  ): Promise<void> {
    this.#context.log.debug(
      { kind: ref.kind, namespace, name, propagationPolicy },
      'deleting an object whose owners are gone',
    );
    try {
      // Include the resource version, so that an object that just got a new owner is not deleted.
      const preconditions = { uid, resourceVersion };
      await unlessGone(this.#clientOf(ref).delete(name, namespace, { propagationPolicy, preconditions }));
    } catch (error) {
      if (!isConflict(error)) throw error;
      // A constantly updated object would conflict forever, so ignore changes that do not affect our decision.
      const now = await this.#read(ref, namespace ?? '', name);
      if (!deepEqual([now?.ownerReferences, now?.finalizers], [ownerReferences, finalizers])) throw error;
      await unlessGone(this.#clientOf(ref).delete(name, namespace, { propagationPolicy, preconditions: { uid } }));
    }
  }
}
