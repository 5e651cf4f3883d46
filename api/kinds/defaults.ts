/**
 * Sets defaults for omitted fields, as a real server does on every decode. Defaults come from two sources: the
 * generated type table, and each kind's `defaults` and `partDefaults` functions. A type gets its defaults wherever it
 * is nested, and a parent gets them before its children.
 */
import { isObject } from '../../base/json-object.ts';
import { formatQuantity, milliQuantityOf, millisOf, parseQuantity } from '../meta/quantity.ts';
import { schemaOf, structOf, type GroupVersionKind, type StructSchema, type TypeNode } from '../schema/schema.ts';
import type { Defaulter, Kind } from './kind.ts';

/** The values of API constants. A default in the type table can refer to one as `ref(Name)`. */
const constants: Record<string, string> = {
  AzureDataDiskCachingReadWrite: 'ReadWrite',
  AzureSharedBlobDisk: 'Shared',
};

type Json = Record<string, unknown>;
interface StructDefaults {
  readonly run: Defaulter<never> | undefined;
  readonly declared: readonly { name: string; value: unknown }[];
  /** fields whose nested values may have defaults */
  readonly nested: readonly { name: string; node: TypeNode }[];
}

export function declaredDefault(text: string): unknown {
  const constant = /^ref\((\w+)\)$/.exec(text)?.[1];
  return constant === undefined ? (JSON.parse(text) as unknown) : constants[constant];
}

const innermost = (node: TypeNode): TypeNode =>
  node.kind === 'list' || node.kind === 'map' ? innermost(node.element) : node;

function planOf(schema: StructSchema, run: Defaulter<never> | undefined): StructDefaults {
  const declared: { name: string; value: unknown }[] = [];
  const nested: { name: string; node: TypeNode }[] = [];
  for (const { name, node, fact } of schema.fields.values()) {
    if (fact.default !== undefined) {
      const value = declaredDefault(fact.default);
      // a default of 0, '' or false matters only for a pointer field; other fields have that value anyway
      if (value !== undefined && (fact.pointer || Boolean(value))) declared.push({ name, value });
    }
    const { kind } = innermost(node);
    // maps of quantities are rounded to milli-units, except the capacities of devices in resource.k8s.io
    if (kind === 'struct' || (kind === 'quantity' && !schema.name.startsWith('io.k8s.api.resource.'))) {
      nested.push({ name, node });
    }
  }
  return { run, declared, nested };
}

/** Rounds the quantities of a resource list to milli-units. */
function roundToMilli(resources: Json): void {
  for (const key of Object.keys(resources)) {
    const quantity = parseQuantity(String(resources[key]));
    if (quantity.nano % 1_000_000n === 0n) continue;
    const rounded = { ...milliQuantityOf(millisOf(quantity)), format: quantity.format };
    resources[key] = formatQuantity(rounded);
  }
}

/** Yields each defaulter with the full name of its type: `io.k8s.api.core.v1.PodSpec`. */
function* defaultersOf(kinds: readonly Kind[]): Generator<readonly [typeName: string, run: Defaulter<never>]> {
  for (const { info, defaults, partDefaults = {} } of kinds) {
    const packagePrefix = info.typeName.slice(0, info.typeName.lastIndexOf('.') + 1);
    if (defaults !== undefined) yield [info.typeName, defaults];
    for (const [name, run] of Object.entries(partDefaults)) yield [packagePrefix + name, run];
  }
}

/** Applies the defaults of the kinds passed to the constructor, and of their nested types. */
export class Defaults {
  readonly #defaulters: ReadonlyMap<string, Defaulter<never>>;
  readonly #plans = new Map<string, StructDefaults>();

  constructor(kinds: readonly Kind[]) {
    this.#defaulters = new Map(defaultersOf(kinds));
  }

  /** Fills in defaults in place and returns the object. For a list, fills in each item. */
  apply<T extends object>(object: T, gvk: GroupVersionKind): T {
    const schema = schemaOf(gvk);
    if (schema !== undefined) this.#applyToStruct(object as Json, schema);
    return object;
  }

  #planOf(schema: StructSchema): StructDefaults {
    let plan = this.#plans.get(schema.name);
    if (plan === undefined) {
      plan = planOf(schema, this.#defaulters.get(schema.name));
      this.#plans.set(schema.name, plan);
    }
    return plan;
  }

  #applyToStruct(object: Json, schema: StructSchema): void {
    const plan = this.#planOf(schema);
    plan.run?.(object as never);
    for (const { name, value } of plan.declared) {
      const is = object[name];
      if (is === undefined || is === null || is === '') object[name] = value;
    }
    for (const { name, node } of plan.nested) {
      if (Object.hasOwn(object, name)) this.#applyToValue(object[name], node);
    }
  }

  #applyToValue(value: unknown, node: TypeNode): void {
    if (value === null || value === undefined) return;
    if (node.kind === 'struct') {
      if (isObject(value)) this.#applyToStruct(value, structOf(node.name));
    } else if (node.kind === 'list') {
      for (const item of value as unknown[]) this.#applyToValue(item, node.element);
    } else if (node.kind === 'map') {
      const map = value as Json;
      if (node.element.kind === 'quantity') roundToMilli(map);
      else for (const key of Object.keys(map)) this.#applyToValue(map[key], node.element);
    }
  }
}
