/** Ways to write an object that another client updates so often that our resource version is always outdated. */
import { isConflict, isInvalid } from './api-errors.ts';
import type { KubeObject, ResourceClient } from './types.ts';

const triesMax = 20;

/** Calls `write` with the object, and after a conflict with its latest version. Throws if the object was recreated. */
export async function retryOnConflict<T extends KubeObject, R>(
  resource: Pick<ResourceClient<T>, 'get'>,
  object: T,
  write: (latest: T) => Promise<R>,
): Promise<R> {
  const { name = '', namespace, uid } = object.metadata ?? {};
  let latest = object;
  for (let tries = 1; ; tries++) {
    try {
      return await write(latest);
    } catch (error) {
      if (!isConflict(error) || tries === triesMax) throw error;
      latest = await resource.get(name, namespace);
      if (latest.metadata?.uid !== uid) throw error;
    }
  }
}

const valueAt = (object: object, path: string): unknown =>
  path
    .split('/')
    .slice(1)
    .reduce<unknown>((value, field) => (value as Record<string, unknown> | undefined)?.[field], object) ?? null;

/** After a conflict, writes values by path, provided that these paths and `dependsOn` are still as in `object`. */
async function patchAfterConflict<T extends KubeObject>(
  conflict: unknown,
  resource: ResourceClient<T>,
  object: T,
  values: readonly { path: string; value: unknown }[],
  dependsOn: readonly string[] = [],
): Promise<T> {
  if (!isConflict(conflict)) throw conflict;
  const { name = '', namespace } = object.metadata ?? {};
  const subresource = values[0]?.path.startsWith('/status') ? 'status' : '';
  const paths = ['/metadata/uid', ...dependsOn, ...values.map(({ path }) => path)];
  const tests = paths.map((path) => ({ op: 'test', path, value: valueAt(object, path) }));
  const writes = values.map(({ path, value }) => ({ op: 'add', path, value }));
  return resource.patch(name, 'json', [...tests, ...writes], namespace, subresource).catch((error: unknown) => {
    // The server answers a failed test with 422 too, but names causes only for an invalid object.
    throw isInvalid(error) && !error.status?.details?.causes?.length ? conflict : error;
  });
}

/** Writes the status. Throws a conflict only if the status or a path in `dependsOn` has changed since the read. */
export const overwriteStatus = <T extends KubeObject & { status?: object }>(
  resource: ResourceClient<T>,
  object: T,
  status: T['status'],
  dependsOn?: readonly string[],
): Promise<T> =>
  resource
    .updateStatus({ ...object, status })
    .catch((error: unknown) =>
      patchAfterConflict(error, resource, object, [{ path: '/status', value: status }], dependsOn),
    );

type Section = 'metadata' | 'spec' | 'status';

/**
 * Replaces lists in one section of an object; null removes a list. Throws a conflict only if one of these lists, or a
 * field in `dependsOn`, has changed since the object was read.
 *
 * @example replaceLists(nodeClient, node, 'spec', { taints }, ['/status/conditions'])
 */
export async function replaceLists<T extends KubeObject>(
  resource: ResourceClient<T>,
  object: T,
  section: Section,
  lists: Readonly<Record<string, readonly unknown[] | null>>,
  dependsOn: readonly `/${Section}/${string}`[] = [],
): Promise<T> {
  const { name = '', namespace, uid, resourceVersion } = object.metadata ?? {};
  const subresource = section === 'status' ? section : '';
  const metadata = { uid, resourceVersion, ...(section === 'metadata' && lists) };
  try {
    return await resource.patch(name, 'merge', { [section]: lists, metadata }, namespace, subresource);
  } catch (error) {
    const values = Object.entries(lists).map(([field, value]) => ({ path: `/${section}/${field}`, value }));
    return patchAfterConflict(error, resource, object, values, dependsOn);
  }
}
