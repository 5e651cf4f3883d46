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

/** Deletes the objects in turn until `signal` aborts. Continues after a failure, and throws the first at the end. */
export async function deleteEach<T extends KubeObject>(
  client: ResourceClient<T>,
  objects: readonly T[],
  signal: AbortSignal,
): Promise<void> {
  const errors: unknown[] = [];
  for (const object of objects) {
    signal.throwIfAborted();
    await deleteByUid(client, object).catch((error: unknown) => errors.push(error));
  }
  if (errors.length > 0) throw errors[0];
}
