/**
 * Merges an applied configuration into an object (structured-merge-diff, typed/merge.go).
 * The result shares unchanged parts with the object, so that later comparisons can skip them by identity.
 */
import { isObject } from '../../base/json-object.ts';
import { getOwn, setOwn } from '../meta/clone.ts';
import { isEmptyValue } from './compare.ts';
import { itemElement } from './list-items.ts';
import type { PathElement } from './path-element.ts';
import { kindOfValue, valueSchema, type ListSchema, type MapSchema, type TypedSchema } from './typed-schema.ts';

/** Merges two values, where undefined stands for a missing one. For scalars and atomic values, `right` wins. */
function mergeValues(left: unknown, right: unknown, schema: TypedSchema): unknown {
  const kind = kindOfValue(schema, right === undefined ? left : right);
  const leaf = right === undefined ? left : right;
  if (kind === 'map') return mergeMaps(left, right, schema.map as MapSchema, leaf);
  if (kind === 'list') return mergeLists(left, right, schema.list as ListSchema, leaf);
  return leaf;
}

function mergeMaps(left: unknown, right: unknown, schema: MapSchema, leaf: unknown): unknown {
  const mapLeft = isObject(left) ? left : undefined;
  const mapRight = isObject(right) ? right : undefined;
  if (schema.atomic || (isEmptyValue(mapLeft) && isEmptyValue(mapRight))) return leaf;
  const merged: Record<string, unknown> = {};
  let isChanged = false;
  const add = (key: string, ofLeft: unknown, ofRight: unknown): void => {
    const own = valueSchema(schema, key);
    // an object that was converted for an admission policy may have fields of another version
    const value = own ? mergeValues(ofLeft, ofRight, own) : ofLeft;
    if (value !== undefined) setOwn(merged, key, value);
    isChanged ||= value === undefined || value !== ofLeft;
  };
  for (const key in mapLeft) add(key, mapLeft[key], getOwn(mapRight, key));
  for (const key in mapRight) if (getOwn(mapLeft, key) === undefined) add(key, undefined, mapRight[key]);
  if (!isChanged) return mapLeft;
  return isEmptyValue(merged) ? undefined : merged;
}

interface Indexed {
  readonly elements: readonly PathElement[];
  readonly items: ReadonlyMap<PathElement, unknown>;
}

/** Indexes items by key. A key that occurs more than once maps to null, because its items cannot be merged. */
function indexed(schema: ListSchema, list: readonly unknown[]): Indexed {
  const items = new Map<PathElement, unknown>();
  const elements = list.map((item) => {
    const element = itemElement(schema, item);
    items.set(element, items.has(element) ? null : item);
    return element;
  });
  return { elements, items };
}

/**
 * Items that are in both lists take the order of `right`. Items that are only in `left` stay as close as possible to
 * their old position.
 *
 *     left [a b c d], right [d b x]  →  [a c d b x]
 */
function mergeLists(left: unknown, right: unknown, schema: ListSchema, leaf: unknown): unknown {
  const listLeft = Array.isArray(left) ? left : [];
  const listRight = Array.isArray(right) ? right : [];
  if (!schema.associative || (listLeft.length === 0 && listRight.length === 0)) return leaf;
  const merged = new ListMerge(schema, listLeft, listRight).run();
  if (merged.length === 0) return undefined;
  return merged.length === listLeft.length && merged.every((item, i) => item === listLeft[i]) ? listLeft : merged;
}

class ListMerge {
  readonly #schema: ListSchema;
  readonly #listLeft: readonly unknown[];
  readonly #left: Indexed;
  readonly #right: Indexed;
  readonly #shared: PathElement[];
  readonly #taken = new Set<PathElement>();
  readonly #out: unknown[] = [];

  constructor(schema: ListSchema, left: readonly unknown[], right: readonly unknown[]) {
    this.#schema = schema;
    this.#listLeft = left;
    this.#left = indexed(schema, left);
    this.#right = indexed(schema, right);
    this.#shared = this.#right.elements.filter((element) => this.#left.items.has(element));
  }

  run(): unknown[] {
    const left = this.#left.elements;
    const right = this.#right.elements;
    for (let l = 0, r = 0; l < left.length || r < right.length;) {
      const own = left[l];
      if (own !== undefined && r < right.length) {
        if (own === right[r]) {
          this.#takeRight(own);
          this.#shared.shift();
          l++;
          r++;
          continue;
        }
        // both lists have this item, but another common item precedes it in the right list, so take it later
        const next = this.#shared[0];
        if (this.#right.items.has(own) && next !== undefined && next !== own) {
          l++;
          continue;
        }
      }
      if (own !== undefined) {
        if (!this.#right.items.has(own)) {
          this.#push(mergeValues(this.#listLeft[l], undefined, this.#schema.element()));
          l++;
          continue;
        }
        if (this.#taken.has(own)) l++;
      }
      const other = right[r];
      if (other === undefined) continue;
      this.#takeRight(other);
      r++;
      if (this.#shared[0] === other) this.#shared.shift();
    }
    return this.#out;
  }

  #takeRight(element: PathElement): void {
    this.#taken.add(element);
    const left = this.#left.items.get(element);
    const right = this.#right.items.get(element);
    this.#push(mergeValues(left, right, this.#schema.element()));
  }

  #push(value: unknown): void {
    if (value !== undefined) this.#out.push(value);
  }
}

/** Returns a new object, even if nothing changes. May throw ListItemError. `config` must match the schema. */
export function mergeObjects(live: object, config: object, schema: TypedSchema): Record<string, unknown> {
  return { ...(mergeValues(live, config, schema) as Record<string, unknown> | undefined) };
}
