import type { CustomResourceDefinition } from '../api/types/apiextensions-v1.ts';
import { decodeResourceList } from '../client/resource-list.ts';
import { isObject } from '../base/json-object.ts';
import { systemClock } from '../base/clock.ts';
import { pollUntil } from '../base/time/poll-until.ts';
import { UserError } from '../base/user-error.ts';
import { ifFound, isNotFound } from '../client/api-errors.ts';
import { groupPath } from '../client/resources.ts';
import { ApiError, type KubeClient, type KubeObject, type ResourceRef } from '../client/types.ts';
import type { FoundObject } from './read-manifests.ts';
import { differences } from './testkit/differences.ts';

/** How long to wait until the API serves the kind of a newly created CRD. */
const servedWithinMs = 10_000;
const pollMs = 25;

/** These kinds are applied first, because other objects may depend on them. */
const firstKinds = ['v1 Namespace', 'apiextensions.k8s.io/v1 CustomResourceDefinition'];
const rankOf = ({ object }: FoundObject): number =>
  firstKinds.includes(`${object.apiVersion} ${object.kind}`) ? 0 : 1;

export const statusAdvice = 'the API ignores `status` in this request; use setStatus()';
/** True if the sent object has a `status` that `stored` does not match, which means that the API ignored it. */
export const lacksStatus = (
  stored: object,
  { status }: { readonly kind?: string; readonly status?: unknown },
): boolean => status !== undefined && status !== null && differences(stored, { status }).length > 0;

/** Returns undefined if the API does not serve the kind. */
export async function findResource(
  client: KubeClient,
  apiVersion: string,
  kind: string,
): Promise<ResourceRef | undefined> {
  const [group = '', version = ''] = apiVersion.includes('/') ? apiVersion.split('/') : ['', apiVersion];
  const list = await ifFound(client.request('GET', groupPath({ group, version })));
  const found = decodeResourceList(list).find((resource) => resource.kind === kind && !resource.name.includes('/'));
  return found && { group, version, resource: found.name, kind, namespaced: found.namespaced };
}

async function resourceOf(client: KubeClient, { object }: FoundObject, mayAppearLater: boolean): Promise<ResourceRef> {
  const { apiVersion, kind } = object;
  let found: ResourceRef | undefined;
  const isServed = async (): Promise<boolean> => (found = await findResource(client, apiVersion, kind)) !== undefined;
  await pollUntil(isServed, mayAppearLater ? servedWithinMs : 0, pollMs);
  if (found === undefined) throw new ApiError(404, 'NotFound', `the API has no ${kind} in ${apiVersion}`);
  return found;
}

/**
 * Waits until discovery lists the kind of a CRD, and returns false if it does not by `deadlineMs`. One API server is
 * enough, because the others read the latest CRDs before they answer that a kind is unknown.
 */
async function untilServed(
  client: KubeClient,
  { spec }: CustomResourceDefinition,
  deadlineMs: number,
): Promise<boolean> {
  const version = spec.versions.find(({ served }) => served);
  if (version === undefined) return true;
  const isServed = async (): Promise<boolean> =>
    (await findResource(client, `${spec.group}/${version.name}`, spec.names.kind))?.resource === spec.names.plural;
  return pollUntil(isServed, deadlineMs - systemClock.monotonicMs(), pollMs);
}

/** Drops server-set metadata, so that an object read from the API can be applied even if it has changed there since. */
const withoutIdentity = (object: KubeObject): KubeObject => ({
  ...object,
  metadata: { ...object.metadata, uid: undefined, resourceVersion: undefined, managedFields: undefined },
});

/**
 * As in kubectl, null fields are left out. Otherwise the API would store a label without a value as an empty string.
 */
function withoutNulls<T>(value: T): T {
  if (Array.isArray(value)) return value.map(withoutNulls) as T;
  if (!isObject(value)) return value;
  const fields = Object.entries(value).filter(([, field]) => field !== null);
  return Object.fromEntries(fields.map(([name, field]) => [name, withoutNulls(field)])) as T;
}

async function applyOne(client: KubeClient, { object: given }: FoundObject, ref: ResourceRef): Promise<KubeObject> {
  const resource = client.resource(ref);
  const { name, uid, resourceVersion, managedFields } = given.metadata;
  const namespace = ref.namespaced ? given.metadata.namespace || 'default' : '';
  // as in kubectl, a uid or resourceVersion in a manifest is a precondition only if the object exists
  const isCopy =
    managedFields !== undefined ||
    ((uid ?? resourceVersion) !== undefined && !(await ifFound(resource.get(name, namespace))));
  const object = isCopy ? withoutIdentity(given) : withoutNulls(given);
  try {
    return await resource.patch(name, 'apply', object, namespace);
  } catch (error) {
    if (!(error instanceof ApiError) || !error.message.includes('failed to create typed patch object')) throw error;
    // server-side apply responds 500 to an unknown field or a wrong type; report 400, as kubectl does
    if (/not declared|expected/.test(error.message) || !error.message.includes('duplicate entries for key'))
      throw new ApiError(400, 'BadRequest', error.message);
  }
  // server-side apply refuses a list with a duplicate key, such as the same name twice in `env`.
  // Client-side `kubectl apply` accepts that, so fall back to a merge patch
  return resource.patch(name, 'merge', object, namespace).catch((error: unknown) => {
    if (!isNotFound(error)) throw error;
    return resource.create(object, namespace);
  });
}

/**
 * Applies namespaces and CRDs first, then the other objects in the given order. Errors and warnings name the object and
 * its file. Resolves when the API serves the kinds of the CRDs. `connect` returns a client that passes the API's
 * warnings to `onWarning`.
 */
export async function applyObjects(
  connect: (onWarning: (text: string) => void) => KubeClient,
  objects: readonly FoundObject[],
  warn: (text: string) => void,
): Promise<void> {
  const hasDefinitions = objects.some(({ object }) => object.kind === 'CustomResourceDefinition');
  const known = new Map<string, ResourceRef>();
  const definitions = new Map<string, CustomResourceDefinition>();
  let title = '';
  const client = connect((text) => warn(`${title}: ${text}`));
  try {
    for (const found of [...objects].sort((a, b) => rankOf(a) - rankOf(b))) {
      const { apiVersion, kind, metadata } = found.object;
      title = `${found.source}${kind} ${metadata.name}`;
      const id = `${apiVersion} ${kind}`;
      const ref = known.get(id) ?? (await resourceOf(client, found, hasDefinitions));
      known.set(id, ref);
      const stored = await applyOne(client, found, ref);
      if (ref.group === 'apiextensions.k8s.io') definitions.set(title, stored as CustomResourceDefinition);
      // warn only about objects defined in code, because those from files or the API often have a leftover status
      if (found.source === '' && metadata.uid === undefined && lacksStatus(stored, found.object))
        warn(`${title}: ${statusAdvice}`);
    }
    const deadlineMs = systemClock.monotonicMs() + servedWithinMs;
    for (const [name, definition] of definitions) {
      title = name;
      if (!(await untilServed(client, definition, deadlineMs)))
        warn(`${title}: the API does not serve its kind. Its status.conditions say why`);
    }
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    throw new UserError(`${title}: ${error.message}`, 1, { cause: error });
  } finally {
    await client.close();
  }
}
