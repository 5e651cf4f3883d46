import type { ObjectMeta, OwnerReference } from '../types/meta-v1.ts';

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

/** Returns the creationTimestamp in ms, for sorting; 0 if the object has none. */
export const createdMs = ({ metadata }: Pick<KubeObject, 'metadata'>): number =>
  Date.parse(metadata?.creationTimestamp ?? '') || 0;

export const controllerOf = ({ metadata }: Pick<KubeObject, 'metadata'>): OwnerReference | undefined =>
  metadata?.ownerReferences?.find((owner) => owner.controller);

export const isControlledBy = (object: Pick<KubeObject, 'metadata'>, owner: Pick<KubeObject, 'metadata'>): boolean =>
  controllerOf(object)?.uid === owner.metadata?.uid;
