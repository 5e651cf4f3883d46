/** Ways to write an object that another client updates so often that our resource version is always outdated. */
import { isConflict, isInvalid } from './api-errors.ts';
import type { KubeObject, ResourceClient } from './types.ts';

const triesMax = 20;

/** Calls `write` with the object, and after a conflict with its latest version. Throws if the object was recreated. */
export async function retryOnConflict<T extends KubeObject, R>(
  resource: ResourceClient<T>,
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

/** Writes the status even if the object has changed. Only for a status with one writer and no nested maps. */
export function overwriteStatus<T extends KubeObject & { status?: object }>(
  resource: ResourceClient<T>,
  object: T,
  status: T['status'],
): Promise<T> {
  const { name = '', namespace, uid } = object.metadata ?? {};
  return retryOnConflict(resource, object, (latest) => {
    if (latest === object) return resource.updateStatus({ ...object, status });
    const wanted: Record<string, unknown> = { ...status };
    for (const field of Object.keys(latest.status ?? {})) wanted[field] ??= null;
    return resource.patch(name, 'merge', { metadata: { uid }, status: wanted }, namespace, 'status');
  });
}

type Section = 'metadata' | 'spec' | 'status';

function valueAt(object: object, path: string): unknown {
  const [, section = '', field = ''] = path.split('/');
  return (object as Record<string, Record<string, unknown> | undefined>)[section]?.[field] ?? null;
}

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
  } catch (conflict) {
    if (!isConflict(conflict)) throw conflict;
    const writes = Object.entries(lists).map(([field, value]) => ({ op: 'add', path: `/${section}/${field}`, value }));
    const paths = ['/metadata/uid', ...dependsOn, ...writes.map(({ path }) => path)];
    const tests = paths.map((path) => ({ op: 'test', path, value: valueAt(object, path) }));
    return resource.patch(name, 'json', [...tests, ...writes], namespace, subresource).catch((error: unknown) => {
      // The server answers a failed test with 422.
      throw isInvalid(error) ? conflict : error;
    });
  }
}
