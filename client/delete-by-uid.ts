import { tryEach } from '../base/try-each.ts';
import { isConflict, isNotFound } from './api-errors.ts';
import type { DeleteOptions, KubeObject, ResourceClient } from './types.ts';

/** Deletes this object, but never another one with the same name. Succeeds if it is already gone. */
export async function deleteByUid<T extends KubeObject>(
  client: ResourceClient<T>,
  object: T,
  options?: DeleteOptions,
): Promise<void> {
  const { name = '', namespace, uid } = object.metadata ?? {};
  try {
    await client.delete(name, namespace, { ...options, preconditions: { uid } });
  } catch (error) {
    // A conflict means that another object has this name now.
    if (!isNotFound(error) && !isConflict(error)) throw error;
  }
}

/** Deletes the objects in turn, even if some deletions fail. Then throws the first error. */
export const deleteEach = <T extends KubeObject>(
  client: ResourceClient<T>,
  objects: readonly T[],
  { signal, ...options }: DeleteOptions & { readonly signal?: AbortSignal } = {},
): Promise<void> =>
  tryEach(objects, async (object) => {
    signal?.throwIfAborted();
    await deleteByUid(client, object, options);
  });
