import { checkObject } from '../../../api/apply/check-object.ts';
import { ListItemError } from '../../../api/apply/list-items.ts';
import { mergeObjects } from '../../../api/apply/merge.ts';
import { tableSchemaOf } from '../../../api/apply/table-schema.ts';
import { TypedError } from '../../../api/apply/typed-error.ts';
import { deducedSchema, type TypedSchema } from '../../../api/apply/typed-schema.ts';
import { isObject } from '../../../base/json-object.ts';
import type { KubeObject } from '../../../api/meta/kube-object.ts';
import { newBadRequest } from '../../../api/meta/status.ts';
import type { ResourceEntry } from '../../registry/resource-entry.ts';
import { gvkOfObject } from '../../../api/schema/schema.ts';

/** Returns the paths of values that a merge would replace as a whole. */
function atomicPaths(value: unknown, schema: TypedSchema | undefined, path: string): string[] {
  const { list, map } = schema ?? {};
  if (Array.isArray(value) && list !== undefined) {
    const below = value.flatMap((item, i) => atomicPaths(item, list.element(), `${path}[${i}]`));
    return list.associative ? below : [path, ...below];
  }
  if (!isObject(value) || map === undefined) return [];
  const below = Object.keys(value).flatMap((key) => atomicPaths(value[key], map.field(key), `${path}.${key}`));
  return map.atomic ? [path, ...below] : below;
}

/** Merges the configuration into the object as server-side apply does. Throws a StatusError. */
export function mergeConfiguration(object: KubeObject, configuration: KubeObject, entry: ResourceEntry): KubeObject {
  const schema = tableSchemaOf(gvkOfObject(object)) ?? entry.typed ?? deducedSchema;
  const refuse = (why: string): Error => newBadRequest(`error applying patch: ${why}`);
  try {
    checkObject(configuration, schema);
    // refuse atomic values: the merge would replace them as a whole, and drop the parts that the policy leaves out
    const atomic = atomicPaths(configuration, schema, '').join(', ');
    if (atomic !== '')
      throw refuse(`invalid ApplyConfiguration: may not mutate atomic arrays, maps or structs: ${atomic}`);
    return mergeObjects(object, configuration, schema);
  } catch (error) {
    if (error instanceof TypedError) throw refuse(`failed to convert patch object to typed object: ${error.message}`);
    throw error instanceof ListItemError ? refuse(`failed to merge patch: ${error.message}`) : error;
  }
}
