/** Converts objects between the API version in the store and the API version of a request. */
import { kindOf } from '../../api/kinds/lookup.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import { gvkOfObject } from '../../api/schema/schema.ts';
import { writtenVersionOf, type ResourceEntry } from '../registry/resource-entry.ts';
import { CachedObject } from '../storage/cached-object.ts';

const converted = new WeakMap<ResourceEntry, WeakMap<CachedObject, CachedObject>>();

/** Returns the stored object in the requested version. The conversion is cached. */
export function inRequestedVersion(entry: ResourceEntry, stored: CachedObject): CachedObject {
  const { apiVersion = writtenVersionOf(entry) } = stored;
  const isWritten = entry.custom !== undefined || apiVersion === writtenVersionOf(entry);
  if (isWritten && entry.conversion === undefined) return stored;
  let ofEntry = converted.get(entry);
  if (ofEntry === undefined) converted.set(entry, (ofEntry = new WeakMap()));
  let known = ofEntry.get(stored);
  if (known === undefined) {
    const object = isWritten ? stored.object : asWritten(entry, stored.object);
    const shown = entry.conversion?.fromStored(object) ?? object;
    known = new CachedObject(stored.key, shown, stored.modRevision, stored.lease);
    ofEntry.set(stored, known);
  }
  return known;
}

/**
 * Converts a stored object to the API version that this server writes. Other API servers and older releases may have
 * written the object in a different API version.
 */
function asWritten(entry: ResourceEntry, object: KubeObject): KubeObject {
  const { kind = entry.info.kind, apiVersion = '' } = object;
  const written = kindOf(gvkOfObject({ apiVersion, kind }));
  return { ...(written?.conversion?.toStored(object) ?? object), apiVersion: writtenVersionOf(entry) };
}

/** Converts an object to its stored version. For an update, `replaced` is the object that was stored before. */
export const toStored = (entry: ResourceEntry, object: KubeObject, replaced?: KubeObject): KubeObject =>
  entry.conversion === undefined ? object : entry.conversion.toStored(object, replaced);
