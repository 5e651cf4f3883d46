import type { KubeObject } from '../../api/meta/kube-object.ts';
import type { ResourceEntry } from '../registry/resource-entry.ts';

type Fields = Record<string, unknown>;

const valueAt = (object: KubeObject, path: readonly string[]): unknown =>
  path.reduce<unknown>((at, field) => (at as Fields | undefined)?.[field], object);

/**
 * True if both paths of the kind's `sharedParts` refer to the same JavaScript object. A JSON round trip would turn that
 * object into two copies.
 */
export function sharesParts({ sharedParts }: ResourceEntry, object: KubeObject): boolean {
  if (sharedParts === undefined) return false;
  const [taker, owner] = sharedParts.map((path) => valueAt(object, path));
  return taker !== undefined && taker === owner;
}

/** Makes both paths of the kind's `sharedParts` refer to one object again, after a JSON round trip. */
export function shareParts({ sharedParts }: ResourceEntry, object: KubeObject): void {
  if (sharedParts === undefined) return;
  const [taker, owner] = sharedParts;
  const parent = valueAt(object, taker.slice(0, -1)) as Fields;
  parent[taker.at(-1) ?? ''] = valueAt(object, owner);
}
