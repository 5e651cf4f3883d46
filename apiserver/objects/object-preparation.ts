import { getOwn, setOwn } from '../../api/meta/clone.ts';
import { randomUUID } from 'node:crypto';
import { rfc3339 } from '../../base/clock.ts';
import { nameSuffix } from '../../base/random.ts';
import { normalizeObject } from '../../api/codec/body.ts';
import { dropDisabledFields } from '../../api/kinds/feature-rules.ts';
import { applyDefaults } from '../../api/kinds/apply-defaults.ts';
import { isObject } from '../../base/json-object.ts';
import { deepEqual, specEqual } from '../../api/meta/deep-equal.ts';
import { dropStopSignals } from '../../api/pods/stop-signals.ts';
import type { Features } from '../../api/schema/features.ts';
import type { ServiceSpec } from '../../api/types/core-v1.ts';
import type { ObjectMeta } from '../../api/types/meta-v1.ts';
import { invalid } from '../../api/meta/field-error.ts';
import { newBadRequest, newConflict, newInvalid } from '../../api/meta/status.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import type { ObjectPlace } from './object-write.ts';
import { writtenVersionOf, type ResourceEntry } from '../registry/resource-entry.ts';
import { toStored } from './stored-version.ts';
import type { WriteContext } from '../../api/kinds/write-context.ts';
import { truncatedToBytes } from '../../base/text/truncated.ts';
import { groupResourceOf, gvkOf } from '../registry/resource-names.ts';

const generatedNameLengthMax = 63;
const suffixLength = 5;
/** The maximum attempts to allocate a Service's addresses and ports; another API server may take them first. */
const allocateTriesMax = 64;

/** Returns a name that begins with `generateName`, shortened so that the result has at most 63 bytes. */
export const generatedName = (base: string): string =>
  truncatedToBytes(base, generatedNameLengthMax - suffixLength) + nameSuffix(suffixLength);

/** The preparation steps that are already done for an object. */
export interface Prepared {
  /** managedFields is already set */
  readonly hasManagers?: boolean;
  /** defaults are already applied, and the object may share nested objects with the stored version */
  readonly isComplete?: boolean;
}

/** Checks that the body and the URL name the same namespace, and sets the namespace in the body. */
export function settleNamespace(entry: Pick<ResourceEntry, 'info'>, object: KubeObject, namespace: string): void {
  const metadata: ObjectMeta = { ...object.metadata };
  if (!entry.info.namespaced) {
    delete metadata.namespace; // Helm charts often set a namespace on cluster-scoped objects too
    object.metadata = metadata;
    return;
  }
  if (metadata.namespace && metadata.namespace !== namespace) {
    throw newBadRequest('the namespace of the provided object does not match the namespace sent on the request');
  }
  object.metadata = { ...metadata, namespace };
}

const valueAt = (object: KubeObject, path: string): unknown =>
  path.split('.').reduce<unknown>((at, name) => (at as Record<string, unknown> | undefined)?.[name], object);

const hasGeneration = ({ generationOf, generationFeature }: ResourceEntry, features: Features): boolean =>
  generationOf !== undefined && (generationFeature === undefined || features.has(generationFeature));

/** Sets the metadata that only the server may set, and runs the kind's `prepareForCreate` hook. */
export function prepareNew(entry: ResourceEntry, object: KubeObject, asked: WriteContext): void {
  const metadata = object.metadata ?? {};
  const { deletionTimestamp: _, deletionGracePeriodSeconds: __, selfLink: ___, ...kept } = metadata;
  object.metadata = { ...kept, uid: randomUUID(), creationTimestamp: rfc3339(asked.nowMs) };
  delete object.metadata.resourceVersion;
  if (!hasGeneration(entry, asked.features) || entry.firstGeneration === 0) delete object.metadata.generation;
  else object.metadata.generation = 1;
  entry.prepareForCreate?.(object, asked);
  dropDisabled(entry, object, undefined, asked);
}

/** Copies a Service for one allocation attempt, because the allocator writes addresses and ports into its spec. */
export function copyForAllocator(object: KubeObject): KubeObject {
  const spec = object['spec'] as ServiceSpec | undefined;
  return { ...object, spec: { ...spec, ...(spec?.ports && { ports: spec.ports.map((port) => ({ ...port })) }) } };
}

/** Throws 409 if a write of a Service has `failed` too often to get its addresses and ports. */
export function checkAllocationAttempts(entry: ResourceEntry, name: string, failed: number): void {
  if (failed < allocateTriesMax) return;
  const why = 'other Services took the chosen addresses or ports first; please try again';
  throw newConflict(groupResourceOf(entry), name, why);
}

const subresourceFields: Readonly<Record<string, string>> = {
  status: 'status',
  approval: 'status',
  finalize: 'spec',
  ephemeralcontainers: 'spec',
  resize: 'spec',
};

/**
 * Prepares a changed object: restores the fields that the request may not change. A write to the main resource may
 * change everything except the status. A write to a subresource may change only the metadata and one field
 * (see `subresourceFields`).
 */
export function prepareChange(
  entry: ResourceEntry,
  object: KubeObject,
  old: KubeObject,
  subresource: string,
  asked: WriteContext,
): void {
  const before = old.metadata ?? {};
  const { selfLink: _, ...metadata } = object.metadata ?? {};
  object.metadata = {
    ...metadata,
    uid: metadata.uid || before.uid,
    creationTimestamp: before.creationTimestamp,
    resourceVersion: before.resourceVersion,
  };
  const fixed = ['deletionTimestamp', 'deletionGracePeriodSeconds', 'generation'] as const;
  // if the request tries to begin a deletion or change its grace period, keep its value, so that validation refuses it
  const isRefused = {
    deletionTimestamp: before.deletionTimestamp === undefined && Boolean(metadata.deletionTimestamp),
    deletionGracePeriodSeconds: metadata.deletionGracePeriodSeconds !== undefined,
    generation: false,
  };
  for (const field of fixed) {
    if (subresource === '' && isRefused[field]) continue;
    if (before[field] === undefined) delete object.metadata[field];
    else Object.assign(object.metadata, { [field]: before[field] });
  }
  if (entry.info.namespaced) object.metadata.namespace = before.namespace;
  if (subresource === '') {
    if (entry.hasStatus) keepField(object, old, 'status');
    entry.prepareForUpdate?.(object, old, asked);
  } else {
    const changed = subresourceFields[subresource] ?? subresource;
    for (const field of new Set([...Object.keys(object), ...Object.keys(old)])) {
      if (field !== 'metadata' && field !== changed) keepField(object, old, field);
    }
    if (subresource === 'status') entry.prepareForStatusUpdate?.(object, old, asked);
    else entry.prepareForSubresource?.[subresource]?.(object, old, asked);
  }
  dropDisabled(entry, object, old, asked);
}

function dropDisabled(
  entry: ResourceEntry,
  object: KubeObject,
  old: KubeObject | undefined,
  { features }: WriteContext,
): void {
  dropDisabledFields(entry, object, old, features);
  const spec = entry.podSpecOf?.(object);
  if (spec !== undefined) dropStopSignals(spec, old && entry.podSpecOf?.(old));
}

function keepField(object: KubeObject, old: KubeObject, field: string): void {
  const value = getOwn(old, field);
  if (value === undefined) delete object[field];
  else setOwn(object, field, value);
}

function withoutMetadata(object: KubeObject): KubeObject {
  const { metadata: _, ...rest } = object;
  return rest;
}

/**
 * Increases the generation if the desired state changes. `object` must already be normalized, because the comparison
 * treats `{}` and an absent field as different.
 */
export function bumpGeneration(
  entry: ResourceEntry,
  object: KubeObject,
  old: KubeObject,
  subresource: string,
  features: Features,
  found?: KubeObject,
): void {
  const { generationOf } = entry;
  if (generationOf === undefined || !hasGeneration(entry, features) || object.metadata === undefined) return;
  // a status update never increases the generation, even if it changes annotations that `generationOf` lists
  if (subresourceFields[subresource] === 'status') return;
  // paths are compared in the stored version, because autoscaling/v1 keeps a part of the spec in annotations
  const differsAt = (paths: readonly string[]): boolean => {
    // another API server or an older release may have stored the object in a different version
    const before = found?.apiVersion === writtenVersionOf(entry) ? found : toStored(entry, old);
    const after = toStored(entry, object, before);
    return paths.some((path) => !specEqual(valueAt(after, path), valueAt(before, path)));
  };
  const changed =
    generationOf === 'all' ? !deepEqual(withoutMetadata(object), withoutMetadata(old)) : differsAt(generationOf);
  if (changed) object.metadata.generation = (old.metadata?.generation ?? 0) + 1;
}

/** Checks that the body and the URL name the same object. */
export function checkName(
  { entry, name, namespace }: Pick<ObjectPlace, 'entry' | 'name' | 'namespace'>,
  object: KubeObject,
): void {
  const metadata = object.metadata ?? {};
  if (!metadata.name) {
    throw newBadRequest(`the name of the object (${name} based on URL) was undeterminable: name must be provided`);
  }
  if (metadata.name !== name) {
    throw newBadRequest(`the name of the object (${metadata.name}) does not match the name on the URL (${name})`);
  }
  if (entry.info.namespaced && metadata.namespace && metadata.namespace !== namespace) {
    throw newBadRequest(
      `the namespace of the object (${metadata.namespace}) does not match the namespace on the request (${namespace})`,
    );
  }
}

/**
 * True if the resourceVersion is empty or "0". kubeadm writes "0" to replace the cluster's DNS Service unconditionally.
 */
const isAnyVersion = (resourceVersion: string | undefined): boolean => /^0*$/.test(resourceVersion ?? '');

/** Checks that the resourceVersion and uid in the request, if set, match the stored object (optimistic concurrency). */
export function checkVersion(entry: ResourceEntry, asked: ObjectMeta | undefined, current: KubeObject): void {
  const { uid, resourceVersion } = current.metadata ?? {};
  const name = current.metadata?.name ?? '';
  if (asked?.uid && asked.uid !== uid) {
    const why = `Precondition failed: UID in precondition: ${asked.uid}, UID in object meta: ${uid ?? ''}`;
    throw newConflict(groupResourceOf(entry), name, why);
  }
  if (!isAnyVersion(asked?.resourceVersion) && asked?.resourceVersion !== resourceVersion) {
    throw newConflict(groupResourceOf(entry), name);
  }
}

/** Like `checkVersion`, for the result of a PUT, a patch or an apply. Some kinds require a resourceVersion there. */
export function checkUpdateVersion(entry: ResourceEntry, asked: ObjectMeta | undefined, current: KubeObject): void {
  if (isAnyVersion(asked?.resourceVersion) && !entry.unconditionalUpdate) {
    const error = invalid('metadata.resourceVersion', 0, 'must be specified for an update');
    // like Kubernetes' storage layer, report the resource (such as `pods`) in place of the kind
    throw newInvalid({ group: entry.info.group, kind: entry.info.resource }, current.metadata?.name ?? '', [error]);
  }
  checkVersion(entry, asked, current);
}

/**
 * Returns the object as Go would serialize it, so that the stored bytes do not depend on the client. Top-level fields
 * that are the very same object as in `old` are kept as they are, because they are already normalized.
 */
export function normalized(entry: ResourceEntry, object: KubeObject, old?: KubeObject): KubeObject {
  // do not copy managedFields: they are already normalized, and caches look them up by object identity
  const { managedFields, ...bare } = object.metadata ?? {};
  const whole = { ...object, metadata: bare };
  entry.custom?.kind.prune(whole); // admission may have added unknown fields
  const normal: KubeObject = entry.custom?.kind.normalized(whole) ?? builtInForm(entry, whole, old);
  const { kind, apiVersion, metadata, ...rest } = normal;
  const managed = managedFields?.length ? { ...metadata, managedFields } : metadata;
  return { kind, apiVersion, metadata: managed, ...rest };
}

function builtInForm(entry: ResourceEntry, object: KubeObject, old: KubeObject = {}): KubeObject {
  const kept = Object.keys(object).filter((field) => isObject(object[field]) && object[field] === old[field]);
  if (kept.length === 0) return normalizeObject(object, gvkOf(entry));
  const changed = { ...object };
  // replace each shared field with an empty placeholder, which preserves the order of the fields
  for (const field of kept) changed[field] = {};
  const normal: KubeObject = normalizeObject(changed, gvkOf(entry));
  if (!kept.every((field) => Object.hasOwn(normal, field))) return normalizeObject(object, gvkOf(entry));
  for (const field of kept) normal[field] = object[field];
  return normal;
}

/** Adds the defaults to an object. */
export function fillDefaults(entry: ResourceEntry, object: KubeObject): void {
  if (entry.custom === undefined) applyDefaults(object, gvkOf(entry));
  else entry.custom.kind.applyDefaults(object);
}
