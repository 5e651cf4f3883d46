import type { ObjectMeta } from '../types/meta-v1.ts';

/** Any object of the API, as JSON. */
export interface KubeObject {
  apiVersion?: string;
  kind?: string;
  metadata?: ObjectMeta;
  [field: string]: unknown;
}

/** Returns the same object if it has no managedFields, and otherwise a shallow copy without them. */
export function withoutManagedFields(object: KubeObject): KubeObject {
  if (object.metadata?.managedFields === undefined) return object;
  const { managedFields: _, ...metadata } = object.metadata;
  return { ...object, metadata };
}

/** Returns the resourceVersion as a number, for comparisons; NaN if the object has none. */
export const versionOf = ({ metadata }: Pick<KubeObject, 'metadata'>): number => Number(metadata?.resourceVersion);
