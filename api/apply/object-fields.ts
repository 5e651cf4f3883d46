/** Collects all fields of an object as a set (structured-merge-diff, typed/tofieldset.go). */
import { isObject } from '../../base/json-object.ts';
import type { FieldSet } from './field-set.ts';
import { itemElement } from './list-items.ts';
import { isEmptyValue } from './compare.ts';
import { fieldElement, type PathElement } from './path-element.ts';
import { SetBuilder } from './set-builder.ts';
import { kindOfValue, valueSchema, type ListSchema, type MapSchema, type TypedSchema } from './typed-schema.ts';

class Walk {
  readonly builder = new SetBuilder();
  readonly #path: PathElement[] = [];

  visit(value: unknown, schema: TypedSchema): void {
    const kind = kindOfValue(schema, value);
    if (kind === 'map') this.#map(value, schema.map as MapSchema);
    else if (kind === 'list') this.#list(value, schema.list as ListSchema);
    else this.#add();
  }

  #add(): void {
    this.builder.add(this.#path, this.#path.length);
  }

  #below(element: PathElement, visit: () => void): void {
    this.#path.push(element);
    visit();
    this.builder.leave(this.#path.length);
    this.#path.pop();
  }

  #map(value: unknown, schema: MapSchema): void {
    if (schema.atomic) this.#add();
    else if (isObject(value)) {
      for (const key of Object.keys(value)) {
        const fieldSchema = valueSchema(schema, key);
        if (fieldSchema === undefined) continue;
        this.#below(fieldElement(key), () => {
          this.visit(value[key], fieldSchema);
          const isNullOrEmpty = value[key] === null || (isObject(value[key]) && isEmptyValue(value[key]));
          if (isNullOrEmpty || schema.field(key) === undefined) this.#add();
        });
      }
    }
  }

  #list(value: unknown, schema: ListSchema): void {
    if (!schema.associative) {
      this.#add();
      return;
    }
    if (!Array.isArray(value)) return;
    const counts = new Map<PathElement, number>();
    const elements = value.map((item) => itemElement(schema, item));
    for (const element of elements) counts.set(element, (counts.get(element) ?? 0) + 1);
    for (const [i, element] of elements.entries()) {
      this.#below(element, () => {
        // if several items have the same key, no field manager owns the fields inside them
        if (counts.get(element) === 1) this.visit(value[i], schema.element());
        this.#add();
      });
    }
  }
}

/** Returns the set of an object's fields. Throws a ListItemError for an invalid item of an associative list. */
export function fieldsOfObject(object: object, schema: TypedSchema): FieldSet {
  const walk = new Walk();
  walk.visit(object, schema);
  return walk.builder.set;
}
