import type { Clock } from '../../base/clock.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import type { User } from '../../api/meta/user.ts';
import type { Features } from '../../api/schema/features.ts';
import type { AllocatorName } from '../../api/kinds/kind.ts';
import type { Allocator, ResourceEntry } from '../registry/resource-entry.ts';
import type { SharedLeases } from '../storage/shared-leases.ts';
import type { Storage } from '../storage/storage.ts';
import type { AdmissionChain } from './admission-chain.ts';
import type { AdmissionRequest } from './admission-plugin.ts';

/** The dependencies that all writes in an API server share. */
export interface ObjectServices {
  readonly leases: SharedLeases;
  readonly admission: AdmissionChain;
  readonly clock: Pick<Clock, 'nowMs'>;
  readonly allocators: Readonly<Record<AllocatorName, Allocator>>;
  /** how long events live; by default an hour */
  readonly eventTtlSeconds?: number;
  readonly features: Features;
  storageOf(entry: ResourceEntry): Storage;
}

/** The location of an object. */
export interface ObjectPlace {
  readonly entry: ResourceEntry;
  readonly storage: Storage;
  /** '' for cluster-scoped resources */
  readonly namespace: string;
  /** '' if the name comes from the object itself */
  readonly name: string;
}

/** One write of one object, by a client or by the server itself. */
export interface ObjectWrite extends ObjectPlace {
  readonly services: ObjectServices;
  /** '' for the object itself */
  readonly subresource: string;
  /** undefined if the server itself writes */
  readonly user: User | undefined;
  /** the verb for which the client is authorized */
  readonly verb?: string;
  /** the manager of the fields that this write sets */
  readonly fieldManager: string;
  readonly dryRun: boolean;
  /** true for server-side apply, which must keep managedFields even if they make the object too large */
  readonly keepsManagers?: boolean;
  /** the object's revision in a list that this request has made, if that list had all acknowledged writes */
  readonly listedRevision?: number | undefined;
  /** the request's CreateOptions, UpdateOptions or DeleteOptions, which webhooks and policies see */
  readonly options?: KubeObject;
  /** the length of the request's body, which decides whether a worker thread defaults and validates the object */
  readonly bodyBytes: number;
  warn(text: string): void;
  /** adds an annotation to the request's audit event */
  annotate?(key: string, value: string): void;
  readonly hasTimedOut?: AdmissionRequest['hasTimedOut'];
}

/** The object before a change. */
export interface PreviousObject {
  /** in the API version of the request */
  readonly current: KubeObject;
  /** in the API version used for storage, which may have more fields */
  readonly stored: KubeObject;
}

export type OptionsKind = 'CreateOptions' | 'UpdateOptions' | 'DeleteOptions';

/** The parts of an admission request that differ between operations. */
type Operation = Pick<AdmissionRequest, 'operation' | 'object' | 'old'> &
  Partial<Pick<AdmissionRequest, 'name' | 'subresource'>>;

/** Returns the write's options as an object of the given kind, such as CreateOptions. */
function optionsOf({ options }: ObjectWrite, kind: OptionsKind): KubeObject {
  const type = { kind, apiVersion: 'meta.k8s.io/v1' };
  return { ...type, ...options, ...type }; // the type comes first in the JSON, and replaces that of `options`
}

/** Returns the admission request for a write. `options` is undefined for a CONNECT operation, such as exec. */
export const admissionRequest = (
  write: ObjectWrite,
  options: OptionsKind | undefined,
  operation: Operation,
): AdmissionRequest => ({
  entry: write.entry,
  subresource: write.subresource,
  namespace: write.namespace,
  name: write.name,
  user: write.user,
  verb: write.verb,
  dryRun: write.dryRun,
  ...(options !== undefined && { options: optionsOf(write, options) }),
  warn: (text) => write.warn(text),
  annotate: (key, value) => write.annotate?.(key, value),
  hasTimedOut: write.hasTimedOut,
  ...operation,
});

/** Calls `write` with a store lease if objects of this kind expire. Each write restarts the object's time to live. */
export const withLease = <T>(
  { entry, services }: Pick<ObjectWrite, 'entry' | 'services'>,
  write: (lease: string | undefined) => Promise<T>,
): Promise<T> => {
  if (entry.ttlSeconds === undefined || services.eventTtlSeconds === 0) return write(undefined);
  // Events are the only kind with `ttlSeconds`, so we can apply `eventTtlSeconds` without checking the kind
  return services.leases.write(services.eventTtlSeconds ?? entry.ttlSeconds, write);
};
