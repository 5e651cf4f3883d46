import { specEqual } from '../../api/meta/deep-equal.ts';
import type { InformerFactory } from '../../client/informer.ts';
import { keyOf, type Informer, type KubeObject, type ResourceRef } from '../../client/types.ts';

/** What to watch: all objects of a resource, or only those that a given informer caches. */
export type Selection<T extends KubeObject> = ResourceRef<T> | Informer<T>;

export const informerOf = <T extends KubeObject>(informers: InformerFactory, selection: Selection<T>): Informer<T> =>
  'lister' in selection ? selection : informers.informer(selection);

/** Enqueues a key, at once or after a delay. */
export type Enqueue = (key: string, delayMs?: number) => void;

/**
 * A source of events that wake a reconciler.
 * Most sources come from `watch(…)`. Others are classes such as OwnedPods, which also tracks pending creations and
 * deletions.
 */
export interface Source {
  subscribe(enqueue: Enqueue, informers: InformerFactory): void;
  /** Returns the keys that have waited too long for an event. The controller asks once a minute. */
  takeOverdue?(): string[];
}

/** The keys to enqueue. */
export type Keys = string | readonly string[] | undefined;

export const keysIn = (keys: Keys): readonly string[] => (typeof keys === 'string' ? [keys] : (keys ?? []));

export interface Watch<T extends KubeObject> {
  /** the event types to react to; all by default */
  readonly on?: readonly ('added' | 'updated' | 'deleted')[];
  /** Returns false for changes that should be ignored. `before` exists only for updates. */
  readonly when?: (object: T, before?: T) => boolean;
  readonly wakes: (object: T, before?: T) => Keys;
}

/** Wakes a reconciler on changes to the objects of `selection`. `wakes` returns the keys to enqueue. */
export const watch = <T extends KubeObject>(
  selection: Selection<T>,
  { on = ['added', 'updated', 'deleted'], when = () => true, wakes }: Watch<T>,
): Source => ({
  subscribe(enqueue, informers) {
    const notify = (object: T, before?: T): void => {
      if (when(object, before)) for (const key of keysIn(wakes(object, before))) enqueue(key);
    };
    informerOf(informers, selection).addHandlers({
      added: on.includes('added') ? (object) => notify(object) : undefined,
      updated: on.includes('updated') ? (before, object) => notify(object, before) : undefined,
      deleted: on.includes('deleted') ? (object) => notify(object) : undefined,
    });
  },
});

/** Returns `default/web` for `default/web-3`. A StatefulSet or CronJob `web` may be waiting until that name is free. */
export const keyBeforeNumber = (object: KubeObject): string | undefined => /^(.*)-\d+$/.exec(keyOf(object))?.[1];

/** Returns a `when` filter that ignores updates in which the result of `partOf` has not changed. */
export const changed =
  <T extends KubeObject>(partOf: (object: T) => unknown) =>
  (object: T, before?: T): boolean =>
    before === undefined || !specEqual(partOf(before), partOf(object));
