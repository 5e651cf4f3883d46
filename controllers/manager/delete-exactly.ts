import { isConflict, isNotFound } from '../../client/api-errors.ts';
import type { KubeObject, ResourceClient } from '../../client/types.ts';

/**
 * Deletes this object by its uid, so it never deletes another object with the same name. Succeeds if it is already
 * gone.
 */
export async function deleteByUid<T extends KubeObject>(client: ResourceClient<T>, object: T): Promise<void> {
  const { name = '', namespace, uid } = object.metadata ?? {};
  try {
    await client.delete(name, namespace, { preconditions: { uid } });
  } catch (error) {
    // A conflict means that another object has this name now.
    if (!isNotFound(error) && !isConflict(error)) throw error;
  }
}
