/**
 * Computes the field managers after an update or an apply (structured-merge-diff, merge/update.go). An update takes
 * over the fields that it changes. An apply owns the fields of its configuration, and removes fields that it no longer
 * lists, unless another manager owns them.
 */
import { compareObjects, type Comparison } from './compare.ts';
import { ApplyConflict, conflictsOf } from './conflicts.ts';
import {
  difference,
  emptySet,
  intersection,
  isEmptySet,
  recursiveDifference,
  union,
  unionOfAll,
  type FieldSet,
} from './field-set.ts';
import type { ManagerId, VersionedSet } from './managed.ts';
import { mergeObjects } from './merge.ts';
import { deepEqual } from '../meta/deep-equal.ts';
import { fieldsOfObject } from './object-fields.ts';
import { removeFields } from './remove-fields.ts';
import { reconciled, withNamedFields } from './schema-sets.ts';
import type { TypedSchema } from './typed-schema.ts';

type Json = Record<string, unknown>;

/** Access to the API versions of a kind. An object's version is its `apiVersion`. */
export interface Versions {
  /** returns undefined if the API version no longer exists */
  schemaOf(apiVersion: string): TypedSchema | undefined;
  /** converts an object to `apiVersion`; returns it unchanged if it already has that version */
  convert(object: Json, apiVersion: string): Json;
  /** returns the fields of this version that the request cannot change */
  resetFields(apiVersion: string): FieldSet | undefined;
}

type Managers = Map<ManagerId, VersionedSet>;

function schemaFor(versions: Versions, apiVersion: string): TypedSchema {
  const schema = versions.schemaOf(apiVersion);
  if (schema === undefined) throw new Error(`no schema of ${apiVersion}`);
  return schema;
}

function compareIn(versions: Versions, left: Json, right: Json, apiVersion: string): Comparison {
  const a = versions.convert(left, apiVersion);
  const b = versions.convert(right, apiVersion);
  const { removed, changed } = compareObjects(a, b, schemaFor(versions, apiVersion));
  const reset = versions.resetFields(apiVersion);
  if (reset === undefined) return { removed, changed };
  return { removed: recursiveDifference(removed, reset), changed: recursiveDifference(changed, reset) };
}

/** Drops the managers whose API version no longer exists, and adapts the others' field sets to changed schemas. */
function reconcile(versions: Versions, managers: Managers): Managers {
  const result: Managers = new Map();
  for (const [id, versioned] of managers) {
    const schema = versions.schemaOf(versioned.apiVersion);
    if (schema === undefined) continue;
    const set = reconciled(versioned.set, schema);
    result.set(id, set === versioned.set ? versioned : { ...versioned, set });
  }
  return result;
}

interface Step {
  readonly versions: Versions;
  readonly before: Json;
  readonly after: Json;
  readonly apiVersion: string;
  readonly own: ManagerId;
}

/** Throws ApplyConflict if other managers own changed fields. With `force`, takes the fields from them instead. */
function takeOver({ versions, before, after, apiVersion, own }: Step, managers: Managers, force: boolean): Comparison {
  const comparisons = new Map([[apiVersion, compareIn(versions, before, after, apiVersion)]]);
  const conflicts: Managers = new Map();
  const removed = new Map<ManagerId, FieldSet>();
  for (const [id, { set, apiVersion: version }] of managers) {
    if (id === own) continue;
    const comparison = comparisons.getOrInsertComputed(version, () => compareIn(versions, before, after, version));
    const conflict = intersection(set, comparison.changed);
    if (!isEmptySet(conflict)) conflicts.set(id, { set: conflict, apiVersion: version, applied: false });
    if (!isEmptySet(comparison.removed)) removed.set(id, comparison.removed);
  }
  if (!force && conflicts.size > 0) throw new ApplyConflict(conflictsOf(conflicts));
  for (const [id, conflict] of conflicts) subtract(managers, id, conflict.set);
  for (const [id, set] of removed) subtract(managers, id, set);
  for (const [id, { set }] of managers) if (isEmptySet(set)) managers.delete(id);
  return comparisons.get(apiVersion) as Comparison;
}

function subtract(managers: Managers, id: ManagerId, set: FieldSet): void {
  const versioned = managers.get(id);
  if (versioned === undefined) return;
  const left = difference(versioned.set, set);
  if (left !== versioned.set) managers.set(id, { ...versioned, set: left });
}

const filtered = (versions: Versions, set: FieldSet, apiVersion: string): FieldSet => {
  const reset = versions.resetFields(apiVersion);
  return reset === undefined ? set : recursiveDifference(set, reset);
};

/** Updates the managers after any write except an apply. */
export function updateManagers(step: Step, known: Managers): Managers {
  const { versions, apiVersion, own } = step;
  const managers = reconcile(versions, known);
  const { removed, changed } = takeOver(step, managers, true);
  const before = managers.get(own)?.set ?? emptySet;
  const set = filtered(versions, union(difference(before, removed), changed), apiVersion);
  if (isEmptySet(set)) managers.delete(own);
  else managers.set(own, { set, apiVersion, applied: false });
  return managers;
}

export interface Applied {
  /** undefined if the object does not change */
  readonly object: Json | undefined;
  readonly managers: Managers;
}

export interface ApplyStep {
  readonly versions: Versions;
  readonly live: Json;
  readonly config: Json;
  readonly apiVersion: string;
  readonly own: ManagerId;
  readonly force: boolean;
}

/** Applies a configuration to the live object, and updates the managers. Throws ApplyConflict or ListItemError. */
export function applyConfig(step: ApplyStep, known: Managers): Applied {
  const { versions, live, config, apiVersion, own, force } = step;
  const schema = schemaFor(versions, apiVersion);
  const managers = reconcile(versions, known);
  const merged = mergeObjects(live, config, schema);
  const last = managers.get(own);
  const set = filtered(versions, fieldsOfObject(config, schema), apiVersion);
  managers.set(own, { set, apiVersion, applied: true });
  // skip pruning if the manager dropped no field. That is usual for controllers, which repeat the same apply
  const dropsNothing = last?.apiVersion === apiVersion && isEmptySet(difference(last.set, set));
  const after = dropsNothing ? merged : prune({ versions, managers, own }, merged, last);
  takeOver({ versions, before: live, after, apiVersion, own }, managers, force);
  return { object: deepEqual(live, after) ? undefined : after, managers };
}

interface Pruning {
  readonly versions: Versions;
  readonly managers: Managers;
  readonly own: ManagerId;
}

/** Removes fields that the manager applied before but no longer does, unless others own them. */
function prune(pruning: Pruning, merged: Json, last: VersionedSet | undefined): Json {
  if (last === undefined || isEmptySet(last.set)) return merged;
  const { versions, managers, own } = pruning;
  const schema = versions.schemaOf(last.apiVersion);
  if (schema === undefined) return merged;
  const before = versions.convert(merged, last.apiVersion);
  const cut = removeFields(before, withNamedFields(last.set, schema), schema);
  const owned = withOwned(pruning, before, cut, last.apiVersion);
  const pruned = withDangling(versions, before, owned, last);
  return versions.convert(pruned, managers.get(own)?.apiVersion ?? last.apiVersion);
}

function withOwned({ versions, managers }: Pruning, merged: Json, cut: Json, cutVersion: string): Json {
  const byVersion = new Map<string, FieldSet[]>([[cutVersion, []]]);
  for (const { set, apiVersion } of managers.values()) byVersion.getOrInsert(apiVersion, []).push(set);
  let whole = merged;
  let pruned = cut;
  for (const [version, owned] of byVersion) {
    const schema = versions.schemaOf(version);
    if (schema === undefined) continue;
    whole = versions.convert(whole, version);
    pruned = versions.convert(pruned, version);
    const all = withNamedFields(fieldsOfObject(whole, schema), schema);
    const left = withNamedFields(fieldsOfObject(pruned, schema), schema);
    pruned = removeFields(whole, difference(all, union(left, withNamedFields(unionOfAll(owned), schema))), schema);
  }
  return pruned;
}

/** Restores fields that were pruned only as part of a removed list item, and that the manager never applied. */
function withDangling(versions: Versions, merged: Json, pruned: Json, last: VersionedSet): Json {
  const schema = schemaFor(versions, last.apiVersion);
  const left = withNamedFields(fieldsOfObject(versions.convert(pruned, last.apiVersion), schema), schema);
  const all = withNamedFields(fieldsOfObject(merged, schema), schema);
  return removeFields(merged, intersection(difference(all, left), withNamedFields(last.set, schema)), schema);
}
