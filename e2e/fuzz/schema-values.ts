import type { Random } from '../../base/random.ts';
import { hostileTexts, hostileValue, pick } from './hostile-values.ts';
import { isObject } from '../../base/json-object.ts';

/** The parts of OpenAPI schemas that we use. */
export interface Schema {
  readonly $ref?: string;
  readonly type?: string;
  readonly format?: string;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly additionalProperties?: Schema | boolean;
  readonly items?: Schema;
  readonly enum?: readonly unknown[];
  readonly 'x-kubernetes-group-version-kind'?: readonly { group: string; version: string; kind: string }[];
}

type Json = Record<string, unknown>;

const plausibleTexts: readonly string[] = [
  'a',
  'default',
  'x.example.com/y',
  'true',
  '10',
  '100m',
  '10.0.0.1',
  '2024-01-02T03:04:05Z',
  '*',
  'v1',
  'Pod',
  'TCP',
  'eA==',
  '/x',
  'self.x == 1',
  '50%',
  'Always',
];
const depthMax = 4;

/** Makes and mutates values according to the schemas of a server's types. */
export class SchemaValues {
  readonly #definitions: Readonly<Record<string, Schema>>;
  readonly #ofKind = new Map<string, Schema>();

  constructor(definitions: Readonly<Record<string, Schema>>) {
    this.#definitions = definitions;
    for (const schema of Object.values(definitions)) {
      for (const { group, version, kind } of schema['x-kubernetes-group-version-kind'] ?? []) {
        this.#ofKind.set(`${group}/${version}/${kind}`, schema);
      }
    }
  }

  ofKind(group: string, version: string, kind: string): Schema {
    return this.#ofKind.get(`${group}/${version}/${kind}`) ?? {};
  }

  #resolved(schema: Schema): Schema {
    const name = schema.$ref?.split('/').at(-1);
    return name === undefined ? schema : (this.#definitions[name] ?? {});
  }

  /** Returns a value, usually of the right type. */
  make(random: Random, asked: Schema, depth = 0): unknown {
    if (random.below(12) === 0) return hostileValue(random);
    const schema = this.#resolved(asked);
    if (schema.enum !== undefined) return pick(random, schema.enum);
    if (schema.type === 'array') {
      const length = depth > depthMax ? 0 : random.below(3);
      return Array.from({ length }, () => this.make(random, schema.items ?? {}, depth + 1));
    }
    if (schema.type === 'integer' || schema.type === 'number') return pick(random, [0, 1, 2, 80, -1, 100_000]);
    if (schema.type === 'boolean') return random.below(2) === 0;
    if (schema.type === 'string') return pick(random, random.below(4) === 0 ? hostileTexts : plausibleTexts);
    const made: Json = {};
    if (depth > depthMax) return made;
    for (const [name, property] of Object.entries(schema.properties ?? {})) {
      if (random.below(3) === 0) made[name] = this.make(random, property, depth + 1);
    }
    if (typeof schema.additionalProperties === 'object') {
      made[pick(random, plausibleTexts)] = this.make(random, schema.additionalProperties, depth + 1);
    }
    return made;
  }

  /** Changes one part of `value` at any depth, and returns the new value. */
  mutate(random: Random, value: unknown, asked: Schema): unknown {
    const schema = this.#resolved(asked);
    const stop = random.below(5) === 0;
    if (Array.isArray(value) && value.length > 0 && !stop) {
      const at = random.below(value.length);
      const how = random.below(6);
      if (how === 0) return [...value, value[at]];
      if (how === 1) return value.filter((_, i) => i !== at);
      return value.map((item: unknown, i) => (i === at ? this.mutate(random, item, schema.items ?? {}) : item));
    }
    if (isObject(value) && !stop) {
      const known = Object.keys(schema.properties ?? {});
      const has = Object.keys(value);
      const name = pick(
        random,
        known.length > 0 && (has.length === 0 || random.below(3) === 0) ? known : [...has, 'x'],
      );
      if (random.below(10) === 0) return Object.fromEntries(Object.entries(value).filter(([key]) => key !== name));
      const { additionalProperties: others } = schema;
      const own = schema.properties?.[name] ?? (typeof others === 'object' ? others : {});
      const next = value[name] === undefined ? this.make(random, own, 1) : this.mutate(random, value[name], own);
      return { ...value, [name]: next };
    }
    return random.below(2) === 0 ? this.make(random, schema, 1) : hostileValue(random);
  }
}
