import type { ObjectMeta } from '../types/meta-v1.ts';

const kept = ['labels', 'annotations', 'finalizers', 'ownerReferences'] as const;

/** Restores the old labels, annotations, finalizers and owner references, for subresources that may not change them. */
export function keepMetadata(object: { metadata?: ObjectMeta }, old: { metadata?: ObjectMeta }): void {
  const metadata = { ...object.metadata };
  for (const key of kept) {
    if (old.metadata?.[key] === undefined) delete metadata[key];
    else Object.assign(metadata, { [key]: old.metadata[key] });
  }
  object.metadata = metadata;
}
