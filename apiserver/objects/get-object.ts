import { newNotFound } from '../../api/meta/status.ts';
import { groupResourceOf, keyOf } from '../registry/resource-names.ts';
import type { CachedObject } from '../storage/cached-object.ts';
import type { ObjectPlace } from './object-write.ts';

export const keyOfPlace = ({ entry, storage, namespace, name }: ObjectPlace): string =>
  keyOf(entry, storage.prefix, namespace, name);

/**
 * Returns the latest stored version of an object. If `resourceVersion` is set, the result need only be at least that
 * new. Throws NotFound.
 */
export async function getObject(place: ObjectPlace, resourceVersion?: number): Promise<CachedObject> {
  const found = await read(place, resourceVersion);
  if (found === undefined) throw newNotFound(groupResourceOf(place.entry), place.name);
  return found;
}

async function read(place: ObjectPlace, resourceVersion: number | undefined): Promise<CachedObject | undefined> {
  const { store, reader } = place.storage;
  const key = keyOfPlace(place);
  if (resourceVersion === undefined || !store.cache.ready) return store.read(key);
  if (resourceVersion > 0) await reader.reach(resourceVersion);
  // the cache lacks objects that it cannot decrypt, but they must not look deleted
  return store.cache.unreadable(key) === undefined ? store.cache.get(key) : store.read(key);
}
