/** Describes a built-in kind: all that the API server needs to know beyond the kind's schema in the type table. */
import type { Columns } from '../columns/columns.ts';
import type { FieldError } from '../meta/field-error.ts';
import type { FieldReader } from '../meta/fields.ts';
import type { KubeObject } from '../meta/kube-object.ts';
import { resourceFor, type ResourceInfo } from '../schema/resources.ts';
import type { Feature } from '../schema/features.ts';
import type { PodSpec } from '../types/core-v1.ts';
import type { WriteContext } from './write-context.ts';

/** Sets defaults in place. */
export type Defaulter<T> = (object: T) => void;

/** Rules for objects of type `T`. All are optional, because the generated type table is enough to serve a kind. */
export interface KindRules<T> {
  /** false if the server answers requests without storing anything, as for reviews */
  readonly stored?: boolean;
  /** the key path below the store's prefix, as in kube-apiserver (`services/specs`); default: the plural */
  readonly storage?: string;
  /**
   * The fields whose changes raise `metadata.generation`. `all` means all fields except metadata. If this is absent,
   * objects have no generation.
   */
  readonly generationOf?: readonly string[] | 'all';
  /** if this feature gate is off, objects have no generation */
  readonly generationFeature?: Feature;
  /** the generation of a new object; default 1 */
  readonly firstGeneration?: 0 | 1;
  /** a PUT without a resourceVersion overwrites the stored object; default true */
  readonly unconditionalUpdate?: boolean;
  /** a PUT creates an object that does not exist; default false */
  readonly createOnUpdate?: boolean;
  /** DELETE responds with the object, not with a Status; default false */
  readonly returnsDeleted?: boolean;
  /** a DELETE without a propagation policy orphans the dependents, as in early Kubernetes versions */
  readonly orphansByDefault?: boolean;
  /** a DELETE ignores its propagation policy, because the garbage collector does not watch this kind */
  readonly ignoresPropagation?: boolean;
  /** clients get this warning if their DELETE orphans the dependents because of `orphansByDefault` */
  readonly deleteWarning?: string;
  /** returns the reason why clients may not delete the object with this name, if there is one */
  readonly whyUndeletable?: (name: string) => string | undefined;
  /** clients get this warning with every request */
  readonly deprecation?: string;
  /** the store deletes an object this long after it was written */
  readonly ttlSeconds?: number;

  /**
   * Validates a new object, which is decoded and defaulted and has its name and namespace.
   * Default: validates only the metadata.
   */
  readonly validate?: (object: T) => FieldError[];
  /**
   * Validates an update. It need not check the metadata rules that all kinds share. If the client omitted
   * resourceVersion, uid or creationTimestamp, `object` has the old values.
   */
  readonly validateUpdate?: (object: T, old: T) => FieldError[];
  /** Validates an update through `/status`. The object has the old spec. Default: validates only the metadata. */
  readonly validateStatusUpdate?: (object: T, old: T) => FieldError[];
  /** validators by subresource, such as `approval`; default: `validateUpdate` */
  readonly validateSubresource?: Readonly<Record<string, (object: T, old: T) => FieldError[]>>;
  /** asynchronous checks of a new object; their errors are listed before those of `validate` */
  readonly checkNew?: (object: T) => Promise<FieldError[]>;
  /** like `checkNew`, for an update of the `stored` object; `subresource` is '' for the object itself */
  readonly checkChange?: (object: T, stored: T, subresource: string, nowMs: number) => Promise<FieldError[]>;
  /** Returns warnings for a valid object. `old` is absent on create. */
  readonly warnings?: (object: T, old: T | undefined) => string[];

  /** defaults that the type table does not declare */
  readonly defaults?: (object: T) => void;
  /** like `defaults`, for nested types of the kind's API group, keyed by type name: `{ PodSpec: podSpecDefaults }` */
  readonly partDefaults?: Readonly<Record<string, Defaulter<never>>>;

  /** changes a new object before it is stored */
  readonly prepareForCreate?: (object: T, context: WriteContext) => void;
  /** restores fields of the old object that the request may omit or must not change */
  readonly prepareForUpdate?: (object: T, old: T, context: WriteContext) => void;
  /** like `prepareForUpdate`, for `/status`; typically restores the metadata */
  readonly prepareForStatusUpdate?: (object: T, old: T, context: WriteContext) => void;
  /** like `prepareForUpdate`, for other subresources */
  readonly prepareForSubresource?: Readonly<Record<string, (object: T, old: T, context: WriteContext) => void>>;
  /**
   * Fields that a request cannot change, and that its field manager therefore never owns. Keyed by subresource, with ''
   * for the object itself. Default: `status` for the object, `spec` for its status.
   */
  readonly resetFields?: Readonly<Record<string, readonly string[]>>;

  /** returns the pod spec, for pods and for kinds with a pod template */
  readonly podSpecOf?: (object: T) => PodSpec | undefined;
  /** returns the grace period of a deletion, in seconds; if absent or 0, the object is removed at once */
  readonly graceSecondsOf?: (object: T, requested: number | undefined) => number;
  /** true if something other than `metadata.finalizers` blocks the removal of a deleted object */
  readonly heldBy?: (object: T) => boolean;
  /** changes an object when it is marked as deleted */
  readonly markDeleted?: (object: T, old: T) => void;

  /**
   * the action that handles each subresource. A request to a subresource without an action reads or updates the object
   * itself (for `scale`, its replica count)
   */
  readonly subresourceActions?: Readonly<Record<string, SubresourceAction>>;
  /** the part of the server that reserves addresses and ports for the objects */
  readonly allocator?: AllocatorName;
  /**
   * Two fields that may hold the same JavaScript object, such as a Job's labels and its template's labels. The kind's
   * rules test for this with `===`, so the server must restore the shared reference after a JSON round trip.
   */
  readonly sharedParts?: readonly [taker: readonly string[], owner: readonly string[]];
  /** converts between this API version and the storage version; absent if objects are stored as they are served */
  readonly conversion?: Conversion;
  /** kube-apiserver's storage version, if Kuorum does not serve that version: `apiextensions.k8s.io/v1beta1` */
  readonly storageVersion?: string;
  readonly scale?: ScaleAccess<T>;

  /** the columns of `kubectl get`; default: name and creation time */
  readonly columns?: Columns<T>;
  /** fields that a field selector may name; default: name and namespace */
  readonly fieldLabels?: Readonly<Record<string, FieldReader>>;
}

export type AllocatorName = 'serviceAddresses';

export type SubresourceAction =
  | 'attach'
  | 'bind'
  | 'evict'
  | 'exec'
  | 'forwardPorts'
  | 'proxyNode'
  | 'proxyPod'
  | 'proxyService'
  | 'readLog'
  | 'requestToken';

export interface Conversion {
  /** the group, version and kind of the stored form */
  readonly group: string;
  readonly version: string;
  readonly kind: string;
  /** On an update, `replaced` is the old stored object. Fields that this version lacks keep their stored values */
  toStored(object: KubeObject, replaced?: KubeObject): KubeObject;
  fromStored(object: KubeObject): KubeObject;
}

/** Accessors for the fields that `/scale` reads and writes. */
export interface ScaleAccess<T> {
  replicas(object: T): number;
  statusReplicas(object: T): number;
  selector(object: T): string;
  /** the path of the replica count, as managedFields elements; default `['f:spec', 'f:replicas']` */
  readonly replicasPath?: readonly string[];
  /** returns the path of the replica count if the object lacks it, which only a custom object can */
  missingPath?(object: T): string | undefined;
  /** sets the replicas in the object; by default, sets `spec.replicas` */
  setReplicas?(object: T, replicas: number): void;
}

/** A kind as the server uses it: its rules are typed to accept any object. */
export interface Kind extends KindRules<KubeObject> {
  readonly info: ResourceInfo;
  readonly storage: string;
  /** true if the kind has a status that only `/status` can change */
  readonly hasStatus: boolean;
  readonly unconditionalUpdate: boolean;
  readonly createOnUpdate: boolean;
  readonly returnsDeleted: boolean;
}

interface KindRecord<T> extends KindRules<T> {
  readonly group: string;
  readonly version: string;
  readonly plural: string;
}

/** Defines a kind. Scope, verbs, short names, subresources and columns come from the type table. */
export function kind<T extends object>({ group, version, plural, ...rules }: KindRecord<T>): Kind {
  const info = resourceFor(group, version, plural);
  if (info === undefined) throw new Error(`the type table has no ${plural}.${version}.${group}`);
  return {
    info,
    storage: plural,
    hasStatus: info.subresources.some(({ name }) => name === 'status'),
    unconditionalUpdate: true,
    createOnUpdate: false,
    returnsDeleted: false,
    // the server calls the rules with objects of this kind only
    ...(rules as unknown as KindRules<KubeObject>),
  };
}
