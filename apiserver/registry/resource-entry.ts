import type { TypedSchema } from '../../api/apply/typed-schema.ts';
import type { CustomKind } from '../../api/crd/custom-kind.ts';
import type { Kind } from '../../api/kinds/kind.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import { apiVersionOf } from '../../api/schema/schema.ts';
import type { CustomResourceDefinition } from '../../api/types/apiextensions-v1.ts';
import type { ObjectCodec } from '../storage/object-codec.ts';
import type { ReservedKeys } from '../storage/resource-store.ts';

/** The part of a `ResourceEntry` that only custom resources have. It describes one version of a CRD. */
interface CustomResource {
  readonly kind: CustomKind;
  readonly listKind: string;
  /** true if this is the storage version */
  readonly isStorage: boolean;
  readonly codec: ObjectCodec & {
    /** returns a copy of the object in any API version of the resource, without pruning it */
    toVersion(object: KubeObject, apiVersion: string): Promise<KubeObject>;
  };
  /** true while the definition is being deleted; new objects are refused during that time */
  readonly isTerminating: boolean;
  readonly definition: CustomResourceDefinition;
  /** a fingerprint of the CRD's UID, spec and accepted names; when it changes, objects already decoded are outdated */
  readonly identity: string;
}

/** Reserves addresses and ports for an object, as additional keys in the store. */
export interface Allocator {
  /** fills in missing addresses and ports, and returns the keys that the object's write must reserve and release */
  reserve(object: KubeObject, old: KubeObject | undefined): Promise<ReservedKeys>;
  /** returns the keys to release when the object is deleted */
  release(object: KubeObject): ReservedKeys;
}

/** A served resource: a built-in kind, or a version of a custom resource. */
export interface ResourceEntry extends Kind {
  /** the schema by which server-side apply merges a custom resource; built-in kinds use the generated `typeTable` */
  readonly typed?: TypedSchema;
  /** all versions of a custom resource, including those that are not served */
  readonly siblings?: () => readonly ResourceEntry[];
  /** set for a custom resource; absent for a built-in kind */
  readonly custom?: CustomResource;
}

/** The version in which this server stores the objects of a built-in kind. */
export const writtenVersionOf = ({ info, conversion }: Pick<Kind, 'info' | 'conversion'>): string =>
  apiVersionOf(conversion ?? info);

/** The version in which kube-apiserver stores the objects. It equals `writtenVersionOf` for all but a few kinds. */
export const storedVersionOf = (kind: Pick<Kind, 'info' | 'conversion' | 'storageVersion'>): string =>
  kind.storageVersion ?? writtenVersionOf(kind);

/** True if `entry` is the API version in which this server stores a built-in kind (see `writtenVersionOf`). */
export const isStoredVersion = (entry: ResourceEntry): boolean => writtenVersionOf(entry) === apiVersionOf(entry.info);
