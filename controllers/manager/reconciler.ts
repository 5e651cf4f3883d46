import type { LabelMatcher } from '../../api/meta/labels.ts';
import { StoredTimes, type CorrectTime } from '../../base/time/stored-times.ts';
import { keyOf, type Informer, type KubeObject, type ResourceRef } from '../../client/types.ts';
import type { Requeue } from '../../client/work-queue.ts';
import { type ControllerContext, getByKey } from './controller-context.ts';
import { keyReconciler, type KeyReconcilerOptions, type Reconciler } from './key-reconciler.ts';
import { Owners } from './owners.ts';
import { informerOf, watch, type Selection, type Source } from './watch.ts';

/**
 * Most controllers reconcile one kind of object: they make the cluster match each object. Such a controller declares
 * the kind, the changes that wake it, and a `reconcile` function. This example gives each team's namespace a quota:
 *
 *     export const teamQuotaController = (context: ControllerContext): Controller =>
 *       reconciler(context, {
 *         name: 'team-quota',
 *         for: namespaces,
 *         only: ({ metadata }) => metadata?.labels?.['team'] !== undefined,
 *         watches: [watch(resourceQuotas, { on: ['deleted'], wakes: ({ metadata }) => metadata?.namespace })],
 *         reconcile: (_, name) => ensureCreated(context.client.resource(resourceQuotas), quota, name),
 *       });
 *
 * `reconcile` runs once for all changes since its last run, so it must compare states rather than react to single
 * events. After an error it runs again.
 */
export interface ReconcilerOptions<T extends KubeObject> extends Omit<KeyReconcilerOptions, 'reconcile'> {
  /** The objects to reconcile whenever they are created or updated. */
  readonly for: Selection<T>;
  /** False for objects that need nothing now; they are not reconciled. */
  readonly only?: (object: T) => boolean;
  /** False for changes that need no `reconcile` call. `before` is undefined for a new object. */
  readonly when?: (object: T, before?: T) => boolean;
  /** how long to wait for more changes before calling `reconcile`; default 0 */
  readonly delayMs?: (object: T, before?: T) => number;
  /** the resources that the reconciled objects own; a change of an owned object wakes its owner */
  readonly owns?: readonly (ResourceRef | Source)[];
  /** Selects the ownerless objects that `object` could adopt. A change to one of them also wakes `object`. */
  readonly matcherOf?: (object: T) => LabelMatcher;
  /**
   * The key is `namespace/name`, or `name` for cluster-scoped objects. Pass a stored timestamp through `correct` before
   * measuring a duration from it, because the wall clock may have jumped since.
   */
  readonly reconcile: (object: T, key: string, signal: AbortSignal, correct: CorrectTime) => Promise<Requeue>;
  /** Drops the controller's in-memory state for a deleted object. */
  readonly forget?: (key: string) => void;
  /** Called after an object was deleted, to clean up what it left in the cluster. */
  readonly gone?: (key: string) => Promise<void>;
}

/** Creates a controller for the objects of one kind. */
export function reconciler<T extends KubeObject>(
  context: ControllerContext,
  options: ReconcilerOptions<T>,
): Reconciler {
  const {
    for: selection,
    only,
    owns = [],
    matcherOf,
    watches = [],
    reconcile,
    forget: forgetOwn,
    gone,
    ...rest
  } = options;
  const times = new StoredTimes(context.clock);
  const forget = (key: string): void => {
    times.forget(key);
    forgetOwn?.(key);
  };
  const informer = informerOf(context.informers, selection);
  const owners = new Owners(informer, matcherOf);
  return keyReconciler(context, {
    listKeys: () => (rest.resyncMs === undefined ? [] : informer.lister.list().map(keyOf)),
    ...rest,
    watches: [
      ...watches,
      changesOf(informer, { ...options, forget }),
      ...owns.map((owned) =>
        'subscribe' in owned
          ? owned
          : watch(owned, { wakes: (object, before) => owners.concernedBy(object, before).map(keyOf) }),
      ),
    ],
    async reconcile(key, signal) {
      const object = getByKey(informer.lister, key);
      if (object === undefined) return gone?.(key);
      if (only?.(object) === false) return undefined;
      try {
        return await reconcile(object, key, signal, times.of(key));
      } finally {
        // If the object was deleted during the run, forget it again: the run may have stored new state for it.
        if (getByKey(informer.lister, key)?.metadata?.uid !== object.metadata?.uid) forget(key);
      }
    },
  });
}

const changesOf = <T extends KubeObject>(
  informer: Informer<T>,
  { only = () => true, when = () => true, delayMs = () => 0, forget, gone }: ReconcilerOptions<T>,
): Source => ({
  subscribe(enqueue) {
    const changed = (object: T, before?: T): void => {
      if (only(object) && when(object, before)) enqueue(keyOf(object), delayMs(object, before));
    };
    informer.addHandlers({
      added: (object) => changed(object),
      updated: (before, object) => changed(object, before),
      deleted(object) {
        forget?.(keyOf(object));
        if (gone) enqueue(keyOf(object));
      },
    });
  },
});
