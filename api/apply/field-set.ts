/**
 * Sets of paths into an object, in the format of FieldsV1: a tree of JSON objects, keyed by path elements.
 * Set operations work directly on this tree, and reuse its unchanged subtrees. For example, the set
 *
 *     { "f:spec": { "f:replicas": {}, "f:template": { ".": {}, "f:metadata": {} } } }
 *
 * contains .spec.replicas, .spec.template (because of its ".") and .spec.template.metadata, but not .spec.
 *
 * A node is a member of the set if it has a "." or is empty. The root is never a member. Every other node is a member
 * or has one among its descendants. Sets are immutable.
 */
import { isObject } from '../../base/json-object.ts';
import { canonicalElement, compareElements, PathElementError, type PathElement } from './path-element.ts';

export interface FieldSet {
  readonly [element: PathElement]: FieldSet;
}
/** A set that is still being built. */
export interface GrowingFieldSet {
  [element: PathElement]: GrowingFieldSet;
}

export const self = '.';
export const leaf: FieldSet = Object.freeze({});
export const emptySet: FieldSet = leaf;

export function isEmptySet(set: FieldSet): boolean {
  for (const _ in set) return false;
  return true;
}

/** True if the node itself is in the set. */
export const isMember = (node: FieldSet): boolean => Object.hasOwn(node, self) || isEmptySet(node);

/** True if the set contains anything below the node. */
export function hasBelow(node: FieldSet): boolean {
  for (const key in node) if (key !== self) return true;
  return false;
}

export const childOf = (node: FieldSet, element: PathElement): FieldSet | undefined =>
  Object.hasOwn(node, element) ? node[element] : undefined;

export function hasPath(set: FieldSet, path: readonly PathElement[]): boolean {
  let node: FieldSet | undefined = set;
  for (const element of path) {
    node = childOf(node, element);
    if (node === undefined) return false;
  }
  return path.length > 0 && isMember(node);
}

/** Creates a set from paths: `setOf(['f:spec'], ['f:metadata', 'f:labels'])` */
export function setOf(...paths: readonly (readonly PathElement[])[]): FieldSet {
  return unionOfAll(paths.map((path) => path.reduceRight<FieldSet>((below, element) => ({ [element]: below }), leaf)));
}

/** Creates a node with the children `below`. Undefined if it is not a member and has no children. */
function nodeOf(member: boolean, below: FieldSet): FieldSet | undefined {
  if (isEmptySet(below)) return member ? leaf : undefined;
  return member ? { [self]: leaf, ...below } : below;
}

function combined(a: FieldSet, keep: (node: FieldSet, element: PathElement) => FieldSet | undefined): FieldSet {
  const result: GrowingFieldSet = {};
  let changed = false;
  for (const element in a) {
    if (element === self) continue;
    const node = a[element] as FieldSet;
    const kept = keep(node, element);
    if (kept !== node) changed = true;
    if (kept !== undefined) result[element] = kept;
  }
  return changed || Object.hasOwn(a, self) ? result : a;
}

/**
 * Returns the members of `a` that are not in `b`. Unlike `recursiveDifference`, it keeps the descendants of a member of
 * `b`, unless they are in `b` themselves.
 */
export function difference(a: FieldSet, b: FieldSet): FieldSet {
  return combined(a, (node, element) => {
    const other = childOf(b, element);
    if (other === undefined) return node;
    return nodeOf(isMember(node) && !isMember(other), difference(node, other));
  });
}

/** Returns the members of `a` that are neither in `b` nor below one of its members. */
export function recursiveDifference(a: FieldSet, b: FieldSet): FieldSet {
  return combined(a, (node, element) => {
    const other = childOf(b, element);
    if (other === undefined) return node;
    if (isMember(other)) return undefined;
    return nodeOf(isMember(node), recursiveDifference(node, other));
  });
}

export function intersection(a: FieldSet, b: FieldSet): FieldSet {
  return combined(a, (node, element) => {
    const other = childOf(b, element);
    if (other === undefined) return undefined;
    if (node === other) return node;
    return nodeOf(isMember(node) && isMember(other), intersection(node, other));
  });
}

export function union(a: FieldSet, b: FieldSet): FieldSet {
  if (a === b || isEmptySet(b)) return a;
  if (isEmptySet(a)) return b;
  const result: GrowingFieldSet = {};
  for (const element in a) {
    if (element === self) continue;
    const node = a[element] as FieldSet;
    const other = childOf(b, element);
    if (other === undefined || other === node) result[element] = node;
    else result[element] = nodeOf(isMember(node) || isMember(other), union(below(node), below(other))) ?? leaf;
  }
  for (const element in b) if (element !== self && !Object.hasOwn(a, element)) result[element] = b[element] as FieldSet;
  return result;
}

/** Joins halves, because adding one set after the other would copy the growing result each time. */
export function unionOfAll(sets: readonly FieldSet[]): FieldSet {
  if (sets.length < 2) return sets[0] ?? emptySet;
  const half = sets.length >> 1;
  return union(unionOfAll(sets.slice(0, half)), unionOfAll(sets.slice(half)));
}

/** Returns the node's children, without its "." entry. */
function below(node: FieldSet): FieldSet {
  if (!Object.hasOwn(node, self)) return node;
  const { [self]: _, ...rest } = node;
  return rest;
}

/** Yields each path in the set, parents before children. */
export function* pathsOf(set: FieldSet, prefix: readonly PathElement[] = []): Generator<readonly PathElement[]> {
  const elements = Object.keys(set)
    .filter((element) => element !== self)
    .sort(compareElements);
  for (const element of elements) if (isMember(set[element] as FieldSet)) yield [...prefix, element];
  for (const element of elements) yield* pathsOf(set[element] as FieldSet, [...prefix, element]);
}

const order = (a: PathElement, b: PathElement): number => (a === self ? -1 : b === self ? 1 : compareElements(a, b));

/** Returns the set with its keys in the order in which Kubernetes writes them. */
export function sortedSet(set: FieldSet): FieldSet {
  const elements = Object.keys(set);
  let last: string | undefined;
  let same = true;
  for (const element of elements) {
    if (same && last !== undefined && order(last, element) > 0) same = false;
    last = element;
  }
  if (!same) elements.sort(order);
  const result: GrowingFieldSet = {};
  for (const element of elements) {
    const node = set[element] as FieldSet;
    const sorted = sortedSet(node);
    if (sorted !== node) same = false;
    result[element] = sorted;
  }
  return same ? set : result;
}

/** Reads a client's FieldsV1 as a set. Throws PathElementError if it is malformed. */
export function readFieldSet(value: unknown): FieldSet {
  return readNode(value).below;
}

function readNode(value: unknown): { below: FieldSet; member: boolean } {
  if (!isObject(value)) throw new PathElementError('ReadMapCB: expect { or n');
  const result: GrowingFieldSet = {};
  let member = false;
  for (const key of Object.keys(value)) {
    if (key === self) {
      member = true;
      continue;
    }
    const element = canonicalElement(key);
    if (element === undefined) continue;
    const child = readNode(value[key]);
    result[element] = nodeOf(child.member, child.below) ?? leaf;
  }
  return { below: result, member: member || isEmptySet(result) };
}
