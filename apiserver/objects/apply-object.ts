import type { FieldScope } from '../../api/apply/field-manager.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import { newConflict, newNotFound, StatusError } from '../../api/meta/status.ts';
import { groupResourceOf } from '../registry/resource-names.ts';
import type { CachedObject } from '../storage/cached-object.ts';
import { changeObject } from './change-object.ts';
import { createObject } from './create-object.ts';
import { keyOfPlace } from './get-object.ts';
import { checkName, checkUpdateVersion, settleNamespace } from './object-preparation.ts';
import type { ObjectWrite } from './object-write.ts';
import type { WrittenObject } from './replace-object.ts';
import { withFieldScope } from './webhook-scope.ts';

/** The maximum number of attempts. An attempt fails if another client creates or deletes the object concurrently. */
const triesMax = 8;

/** Applies the client's configuration to the live object. `live` is undefined if the object does not exist yet. */
export type Applier = (live: KubeObject | undefined, scope: FieldScope) => KubeObject;

export interface ApplyOperation {
  readonly apply: Applier;
  /** like `apply`, but for a large object: it runs on another thread, and also adds the defaults */
  readonly applyLarge: (live?: KubeObject) => Promise<KubeObject>;
  /** true if the body is large */
  readonly isLarge: boolean;
  /** throws if the user may not create the object */
  readonly mayCreate: () => Promise<void>;
}

/** Server-side apply. Creates the object if it does not exist. */
export async function applyObject(write: ObjectWrite, applying: ApplyOperation): Promise<WrittenObject> {
  const { entry, storage } = write;
  const { applyLarge, isLarge } = applying;
  const apply = (live?: KubeObject): Promise<KubeObject> =>
    withFieldScope(write, (scope) => applying.apply(live, scope));
  const key = keyOfPlace(write);
  for (let attempt = 1; ; attempt++) {
    try {
      // only the first attempt trusts the cache, which may still show a deleted object
      const isCached = attempt === 1 && storage.store.cache.get(key) !== undefined;
      if (!isCached && (await storage.store.read(key)) === undefined) {
        const object = await (isLarge ? applyLarge() : apply());
        return { object: await create(write, object, applying), created: true };
      }
      const object = await changeObject(write, apply, {
        hasManagers: true,
        makeLarge: applyLarge,
        accept: (next, current) => {
          settleNamespace(entry, next, write.namespace);
          checkName(write, next);
          checkUpdateVersion(entry, { resourceVersion: next.metadata?.resourceVersion }, current);
        },
      });
      return { object, created: false };
    } catch (error) {
      if (attempt === triesMax || !isRace(write, error)) throw error;
    }
  }
}

/** True if another client created or deleted the object first. */
function isRace({ name, subresource }: ObjectWrite, error: unknown): boolean {
  if (!(error instanceof StatusError) || error.details?.name !== name) return false;
  return error.reason === 'AlreadyExists' || (error.reason === 'NotFound' && subresource === '');
}

async function create(
  write: ObjectWrite,
  object: KubeObject,
  { isLarge, mayCreate }: ApplyOperation,
): Promise<CachedObject> {
  const { entry, name, namespace, subresource } = write;
  if (subresource !== '') throw newNotFound(groupResourceOf(entry), name);
  const { uid } = object.metadata ?? {};
  if (uid) {
    const why = `uid mismatch: the provided object specified uid ${uid}, and no existing object was found`;
    throw newConflict(groupResourceOf(entry), name, why);
  }
  settleNamespace(entry, object, namespace);
  checkName(write, object);
  // like kube-apiserver, ignore the resourceVersion in the request if the object does not exist yet
  if (object.metadata !== undefined) delete object.metadata.resourceVersion;
  await mayCreate();
  return createObject(write, object, { hasManagers: true, isComplete: isLarge });
}
