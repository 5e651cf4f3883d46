/**
 * metadata.managedFields in the form that apply needs: a set of fields for each manager.
 * A manager is identified by its name, its operation, its subresource and, for updates, the API version that it used.
 */
import { memoized } from '../../base/memoized.ts';
import { isObject } from '../../base/json-object.ts';
import { deepEqual } from '../meta/deep-equal.ts';
import { compareText, goQuote } from '../meta/go-text.ts';
import type { ManagedFieldsEntry } from '../types/meta-v1.ts';
import { emptySet, readFieldSet, sortedSet, type FieldSet } from './field-set.ts';

export interface ManagerInfo {
  readonly manager?: string;
  readonly operation: 'Apply' | 'Update';
  /** only for updates */
  readonly apiVersion?: string;
  readonly subresource?: string;
}

/**
 * A manager's identity as JSON: `{"manager":"kubectl","operation":"Update","apiVersion":"apps/v1"}`. Kubernetes builds
 * the same string, and also sorts by it.
 */
export type ManagerId = string;

export interface VersionedSet {
  readonly set: FieldSet;
  /** a set whose keys are already sorted as in Kubernetes. `writeManaged` skips sorting if `sorted === set` */
  readonly sorted?: FieldSet;
  readonly apiVersion: string;
  readonly applied: boolean;
}

export interface Managed {
  readonly fields: Map<ManagerId, VersionedSet>;
  readonly times: Map<ManagerId, string | undefined>;
}

export const emptyManaged = (): Managed => ({ fields: new Map(), times: new Map() });

/** the size of the cache of identifiers. Caching pays off because the same few managers write again and again */
const knownManagersMax = 4_096;
const knownIds = new Map<string, ManagerId>();

export function managerId({ manager, operation, apiVersion, subresource }: ManagerInfo): ManagerId {
  const version = operation === 'Update' ? apiVersion : '';
  const key = `${operation} ${version ?? ''} ${subresource ?? ''} ${manager ?? ''}`;
  const known = knownIds.get(key);
  if (known !== undefined) return known;
  const id = JSON.stringify({
    ...(manager && { manager }),
    operation,
    ...(version && { apiVersion: version }),
    ...(subresource && { subresource }),
  });
  if (knownIds.size >= knownManagersMax) knownIds.clear();
  knownIds.set(key, id);
  return id;
}

export const managerInfo = memoized(knownManagersMax, (id: ManagerId) => JSON.parse(id) as ManagerInfo);

/** Thrown for invalid managedFields entries, with the same message as in Kubernetes. */
export class ManagedFieldsError extends Error {
  override name = 'ManagedFieldsError';
}

function checkEntry(entry: ManagedFieldsEntry, index: number): void {
  if (entry.operation !== 'Apply' && entry.operation !== 'Update') {
    throw new ManagedFieldsError('operation must be `Apply` or `Update`');
  }
  if (!entry.apiVersion) throw new ManagedFieldsError('apiVersion must not be empty');
  if (!entry.fieldsType) throw new ManagedFieldsError(`missing fieldsType in managed fields entry ${index}`);
  if (entry.fieldsType !== 'FieldsV1') {
    throw new ManagedFieldsError(`invalid fieldsType ${goQuote(entry.fieldsType)} in managed fields entry ${index}`);
  }
}

/**
 * Parses `entries`. `trusted` holds the stored object's entries, which this server wrote; field sets that equal one of
 * those are not validated again. Throws ManagedFieldsError if an entry is invalid.
 */
export function readManaged(
  entries: readonly ManagedFieldsEntry[] | undefined,
  trusted: readonly ManagedFieldsEntry[] | undefined = entries,
): Managed {
  const managed = emptyManaged();
  for (const [index, entry] of (entries ?? []).entries()) {
    checkEntry(entry, index);
    const id = managerId(entry as unknown as ManagerInfo);
    const set = setOfEntry(entry, index, trusted);
    const applied = entry.operation === 'Apply';
    const sorted = trusted?.some(({ fieldsV1 }) => fieldsV1 === set) ? { sorted: set } : {};
    managed.fields.set(id, { set, ...sorted, apiVersion: entry.apiVersion ?? '', applied });
    managed.times.set(id, entry.time ?? undefined);
  }
  return managed;
}

function setOfEntry(entry: ManagedFieldsEntry, index: number, trusted: readonly ManagedFieldsEntry[] = []): FieldSet {
  const value: unknown = entry.fieldsV1;
  if (value === undefined || value === null) return emptySet;
  if (trusted[index] === entry) return value as FieldSet;
  const same = trusted.find(({ fieldsV1 }) => isObject(fieldsV1) && deepEqual(fieldsV1, value));
  if (same !== undefined) return same.fieldsV1 as FieldSet;
  try {
    return readFieldSet(value);
  } catch (error) {
    throw new ManagedFieldsError(`error decoding set: ${(error as Error).message}`, { cause: error });
  }
}

export function checkManagedFields(entries: readonly ManagedFieldsEntry[] | undefined): void {
  readManaged(entries, []);
}

function inOrder(a: ManagedFieldsEntry, b: ManagedFieldsEntry): number {
  return (
    compareText(a.operation ?? '', b.operation ?? '') ||
    compareText(a.time ?? '', b.time ?? '') ||
    compareText(a.manager ?? '', b.manager ?? '') ||
    compareText(a.apiVersion ?? '', b.apiVersion ?? '') ||
    compareText(a.subresource ?? '', b.subresource ?? '')
  );
}

/** Returns undefined if there are no managers. */
export function writeManaged({ fields, times }: Managed): ManagedFieldsEntry[] | undefined {
  if (fields.size === 0) return undefined;
  const entries: ManagedFieldsEntry[] = [];
  for (const [id, { set, sorted, apiVersion, applied }] of fields) {
    const { manager, operation, subresource } = managerInfo(id);
    const time = times.get(id);
    // avoid object spread here: it would dominate the run time
    const entry: ManagedFieldsEntry = {};
    if (manager) entry.manager = manager;
    entry.operation = applied ? 'Apply' : operation;
    entry.apiVersion = apiVersion;
    if (time !== undefined) entry.time = time;
    entry.fieldsType = 'FieldsV1';
    entry.fieldsV1 = sorted === set ? set : sortedSet(set);
    if (subresource) entry.subresource = subresource;
    entries.push(entry);
  }
  return entries.length > 1 ? entries.sort(inOrder) : entries;
}
