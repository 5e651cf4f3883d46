import { clone } from '../../api/meta/clone.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import type { CachedObject } from '../storage/cached-object.ts';
import { changeObject } from './change-object.ts';
import { createObject } from './create-object.ts';
import { keyOfPlace } from './get-object.ts';
import { isLargeChange } from './large-steps.ts';
import { checkUpdateVersion, checkVersion } from './object-preparation.ts';
import type { ObjectWrite } from './object-write.ts';

/** The result of a write that either updates or creates an object. */
export interface WrittenObject {
  readonly object: CachedObject;
  readonly created: boolean;
}

/**
 * Replaces an object, its `/status` or a namespace's `/finalize` with `body`. Creates the object if it does not exist
 * and the resource allows that. `mayCreate` throws if the user may not create it.
 */
export async function replaceObject(
  write: ObjectWrite,
  body: KubeObject,
  mayCreate: () => Promise<void>,
): Promise<WrittenObject> {
  const { entry, storage, subresource } = write;
  const { store } = storage;
  const key = keyOfPlace(write);
  const wanted = { ...body.metadata };
  const createsMissing = entry.createOnUpdate && subresource === '';
  const isCached = store.cache.ready && store.cache.get(key) !== undefined;
  const isMissing = async (): Promise<boolean> => (await store.read(key)) === undefined;
  const create = async (): Promise<WrittenObject> => {
    await mayCreate();
    // a request with a uid is meant for an existing object, so it must not create one
    checkVersion(entry, { uid: wanted.uid }, { metadata: { name: write.name } });
    if (body.metadata) delete body.metadata.resourceVersion;
    return { object: await createObject(write, body), created: true };
  };
  if (createsMissing && !isCached && (await isMissing())) return create();
  try {
    const object = await changeObject(write, (current) => {
      checkUpdateVersion(entry, wanted, current);
      // a large body needs no clone, because a worker thread processes its own copy and leaves this object unchanged
      return isLargeChange(write, current) ? body : clone(body);
    });
    return { object, created: false };
  } catch (error) {
    // a stale cache may have made us try to update an object that was already deleted; if so, create it instead
    if (!createsMissing || !isCached || !(await isMissing())) throw error;
    return create();
  }
}
