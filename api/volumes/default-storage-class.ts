import { defaultClassOf } from '../meta/default-class.ts';
import type { StorageClass } from '../types/storage-v1.ts';

export const defaultStorageClassAnnotation = 'storageclass.kubernetes.io/is-default-class';
const annotations = [defaultStorageClassAnnotation, 'storageclass.beta.kubernetes.io/is-default-class'];

/** Returns the name of the default StorageClass, for claims that name no class; undefined if there is no default. */
export const defaultStorageClassOf = (classes: readonly Pick<StorageClass, 'metadata'>[]): string | undefined =>
  defaultClassOf(classes, annotations);
