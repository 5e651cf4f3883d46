import type { TypedSchema } from '../../api/apply/typed-schema.ts';
import type { CustomKind } from '../../api/crd/custom-kind.ts';
import type { Kind } from '../../api/kinds/kind.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import { apiVersionOf } from '../../api/schema/schema.ts';
import type { CustomResourceDefinition } from '../../api/types/apiextensions-v1.ts';
import type { ObjectCodec } from '../storage/object-codec.ts';
import type { ReservedKeys } from '../storage/resource-store.ts';

/** The additional part of a custom resource's entry: one version of a CustomResourceDefinition. */
interface CustomResource {
  readonly kind: CustomKind;
  readonly listKind: string;
  /** objects are stored in this version */
  readonly isStorage: boolean;
  readonly codec: ObjectCodec;
  /** warnings in each response of this version */
  readonly warnings: readonly string[];
  /** true while the definition is being deleted, so that no new objects may be created */
  readonly isTerminating: boolean;
  readonly definition: CustomResourceDefinition;
  /** changes if the definition changes in a way that affects objects which were already read */
  readonly identity: string;
}

/** Reserves addresses and ports for an object, as additional keys in the store. */
export interface Allocator {
  /** adds missing addresses and ports, and returns the keys to reserve and release with the write */
  reserve(object: KubeObject, old: KubeObject | undefined): Promise<ReservedKeys>;
  /** returns the keys to release with a deletion */
  release(object: KubeObject): ReservedKeys;
}

/** A served resource: a built-in kind, or a version of a custom resource. */
export interface ResourceEntry extends Kind {
  /** how server-side apply merges a custom resource; built-in kinds use the type table */
  readonly typed?: TypedSchema;
  /** all versions of a custom resource */
  readonly siblings?: () => readonly ResourceEntry[];
  /** set for a custom resource; absent for a built-in kind */
  readonly custom?: CustomResource;
}

/** The version in which this server stores the objects of a built-in kind. */
export const writtenVersionOf = ({ info, conversion }: Pick<Kind, 'info' | 'conversion'>): string =>
  apiVersionOf(conversion ?? info);

/** The version in which kube-apiserver stores the objects. This server uses the same, with few exceptions. */
export const storedVersionOf = (kind: Pick<Kind, 'info' | 'conversion' | 'storageVersion'>): string =>
  kind.storageVersion ?? writtenVersionOf(kind);

/** True for the version in which the store keeps the objects of a built-in kind. */
export const isStoredVersion = (entry: ResourceEntry): boolean => writtenVersionOf(entry) === apiVersionOf(entry.info);
