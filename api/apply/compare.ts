/** Compares two objects and returns the differences as sets of fields (structured-merge-diff, typed/compare.go). */
import { isObject } from '../../base/json-object.ts';
import { deepEqual } from '../meta/deep-equal.ts';
import type { FieldSet } from './field-set.ts';
import { itemElement } from './list-items.ts';
import { fieldElement, type PathElement } from './path-element.ts';
import { SetBuilder } from './set-builder.ts';
import { kindOfValue, valueSchema, type ListSchema, type MapSchema, type TypedSchema } from './typed-schema.ts';

export interface Comparison {
  /** fields that are only in the first object */
  readonly removed: FieldSet;
  /** fields that are new or different in the second object */
  readonly changed: FieldSet;
}

export const isEmptyValue = (value: unknown): boolean => {
  if (value === null || typeof value !== 'object') return true;
  if (Array.isArray(value)) return value.length === 0;
  for (const _ in value) return false;
  return true;
};

class Walk {
  readonly removed = new SetBuilder();
  readonly changed = new SetBuilder();
  readonly #path: PathElement[] = [];
  #depth = 0;

  /** undefined stands for a missing value */
  compare(left: unknown, right: unknown, schema: TypedSchema): void {
    if (left === right && left !== undefined) return;
    const kindLeft = kindOfValue(schema, left);
    const kindRight = kindOfValue(schema, right);
    let isLeaf: boolean;
    if (right === undefined) isLeaf = this.#handle(kindLeft, left, right, schema);
    else {
      if (left !== undefined && kindLeft !== kindRight) this.#handle(kindLeft, left, right, schema);
      isLeaf = this.#handle(kindRight, left, right, schema);
    }
    if (isLeaf) return;
    if (left === undefined) this.#add(this.changed);
    else if (right === undefined) this.#add(this.removed);
  }

  #add(builder: SetBuilder): void {
    builder.add(this.#path, this.#depth);
  }

  #compareChild(element: PathElement, left: unknown, right: unknown, schema: TypedSchema): void {
    this.#path[this.#depth++] = element;
    this.compare(left, right, schema);
    this.removed.leave(this.#depth);
    this.changed.leave(this.#depth);
    this.#depth--;
  }

  /** Compares the values as the given kind. Returns true if they were compared as a whole, not part by part. */
  #handle(kind: 'map' | 'scalar' | 'list' | undefined, left: unknown, right: unknown, schema: TypedSchema): boolean {
    if (kind === 'map') return this.#maps(left, right, schema.map as MapSchema);
    if (kind === 'list') return this.#lists(left, right, schema.list as ListSchema);
    return this.#leaf(left, right);
  }

  #leaf(left: unknown, right: unknown): true {
    if (left === undefined) this.#add(this.changed);
    else if (right === undefined) this.#add(this.removed);
    else if (!deepEqual(left, right)) this.#add(this.changed);
    return true;
  }

  #maps(left: unknown, right: unknown, schema: MapSchema): boolean {
    const mapLeft = isObject(left) ? left : undefined;
    const mapRight = isObject(right) ? right : undefined;
    // compare two empty values as a whole, because otherwise null and {} would look equal
    if (schema.atomic || (isEmptyValue(mapLeft) && isEmptyValue(mapRight))) return this.#leaf(left, right);
    for (const key in mapLeft) {
      const fieldSchema = valueSchema(schema, key);
      const other = mapRight !== undefined && Object.hasOwn(mapRight, key) ? mapRight[key] : undefined;
      if (fieldSchema !== undefined) this.#compareChild(fieldElement(key), mapLeft[key], other, fieldSchema);
    }
    for (const key in mapRight) {
      if (mapLeft !== undefined && Object.hasOwn(mapLeft, key)) continue;
      const fieldSchema = valueSchema(schema, key);
      if (fieldSchema !== undefined) this.#compareChild(fieldElement(key), undefined, mapRight[key], fieldSchema);
    }
    return false;
  }

  #lists(left: unknown, right: unknown, schema: ListSchema): boolean {
    const listLeft = Array.isArray(left) ? left : [];
    const listRight = Array.isArray(right) ? right : [];
    if (!schema.associative || (listLeft.length === 0 && listRight.length === 0)) return this.#leaf(left, right);
    const itemsLeft = byElement(schema, listLeft);
    const itemsRight = byElement(schema, listRight);
    for (const [element, items] of itemsLeft) this.#items(element, items, itemsRight.get(element) ?? [], schema);
    for (const [element, items] of itemsRight) {
      if (!itemsLeft.has(element)) this.#items(element, [], items, schema);
    }
    return false;
  }

  /** Compares the items that share a key, usually one on each side. Duplicates are compared as a group. */
  #items(element: PathElement, left: unknown[], right: unknown[], schema: ListSchema): void {
    if (left.length <= 1 && right.length <= 1) {
      this.#compareChild(element, left[0], right[0], schema.element());
      return;
    }
    if (left.length >= 2 && right.length >= 2) {
      if (!deepEqual(left, right)) this.#mark(element, this.changed);
      return;
    }
    if (left.length >= 2) {
      if (right.length > 0) this.#compareChild(element, undefined, right[0], schema.element());
      this.#mark(element, this.removed);
      return;
    }
    if (left.length > 0) this.#compareChild(element, left[0], undefined, schema.element());
    this.#mark(element, this.changed);
  }

  #mark(element: PathElement, builder: SetBuilder): void {
    this.#path[this.#depth++] = element;
    this.#add(builder);
    builder.leave(this.#depth);
    this.#depth--;
  }
}

const byElement = (schema: ListSchema, list: readonly unknown[]): Map<PathElement, unknown[]> =>
  Map.groupBy(list, (item) => itemElement(schema, item));

/** Throws ListItemError if a list item cannot be identified, for example because it lacks its keys. */
export function compareObjects(left: object, right: object, schema: TypedSchema): Comparison {
  const walk = new Walk();
  walk.compare(left, right, schema);
  return { removed: walk.removed.set, changed: walk.changed.set };
}
