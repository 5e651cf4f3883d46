import { ifFound, isAlreadyExists } from '../../../client/api-errors.ts';
import type { KubeObject, ResourceClient } from '../../../client/types.ts';

/**
 * Returns the stored object, and creates it if there is none. It reads first, because a quota, policy or webhook may
 * refuse a create even if the object exists.
 */
export async function createIfMissing<T extends KubeObject>(resource: ResourceClient<T>, object: T): Promise<T> {
  const get = (): Promise<T> => resource.get(object.metadata?.name ?? '', object.metadata?.namespace);
  const found = await ifFound(get());
  if (found !== undefined) return found;
  return resource.create(object).catch((error: unknown) => {
    if (!isAlreadyExists(error)) throw error;
    return get();
  });
}
