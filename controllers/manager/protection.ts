import { ifFound } from '../../client/api-errors.ts';
import { replaceLists } from '../../client/conflicts.ts';
import type { KubeObject, ResourceRef } from '../../client/types.ts';
import type { Controller, ControllerContext } from './controller-context.ts';
import { reconciler } from './reconciler.ts';
import type { Source } from './watch.ts';

export interface Protection<T extends KubeObject> {
  readonly name: string;
  readonly for: ResourceRef<T>;
  readonly finalizer: string;
  /**
   * true if the API server might not serve this resource. For such a resource, the controller only removes the
   * finalizer, and never adds it
   */
  readonly isOptional?: boolean;
  readonly isUsed: (object: T) => boolean | Promise<boolean>;
  /** the object's own fields that `isUsed` reads */
  readonly usageFields?: readonly `/status/${string}`[];
  /** the changes that may end an object's use */
  readonly watches?: readonly Source[];
}

/**
 * Removes the protection finalizer from a terminating object that is no longer in use.
 * Admission adds the finalizer to new objects, and this controller adds it to existing ones that lack it.
 */
export function protectionController<T extends KubeObject>(
  context: ControllerContext,
  { name, for: ref, finalizer, isOptional = false, isUsed, usageFields = [], watches }: Protection<T>,
): Controller {
  const informer = context.informers.informer(ref, { mayBeUnknown: isOptional });
  const isProtected = ({ metadata }: T): boolean => metadata?.finalizers?.includes(finalizer) === true;
  const isDeleted = ({ metadata }: T): boolean => metadata?.deletionTimestamp !== undefined;
  const isDue = (object: T): boolean => (isDeleted(object) ? isProtected(object) : !isOptional && !isProtected(object));
  return reconciler(context, {
    name,
    for: informer,
    only: isDue,
    watches,
    async reconcile(object) {
      if (isDeleted(object) && (await isUsed(object))) return;
      const others = (object.metadata?.finalizers ?? []).filter((each) => each !== finalizer);
      const finalizers = isDeleted(object) ? others : [...others, finalizer];
      const dependsOn = ['/metadata/deletionTimestamp' as const, ...usageFields];
      await ifFound(replaceLists(context.client.resource(ref), object, 'metadata', { finalizers }, dependsOn));
    },
  });
}
