import t from 'tap';
import type { SchemaProps } from '../../api/crd/schema-props.ts';
import type { ResourceInfo } from '../../api/schema/resources.ts';
import type { Schema } from './openapi-types.ts';
import { customSchemas, type Dialect } from './custom-openapi.ts';

const info = { group: 'a.b', version: 'v1', kind: 'Foo', resource: 'foos', typeName: 'b.a.v1.Foo' } as ResourceInfo;
const preserve = { 'x-kubernetes-preserve-unknown-fields': true } as const;
const kindSchema = (schema: SchemaProps | undefined, dialect: Dialect): Schema =>
  customSchemas(info, { schema, listKind: 'FooList' }, dialect, (type) => ({ $ref: type })).kind;
const fieldOf = (field: SchemaProps, dialect: Dialect): unknown =>
  kindSchema({ type: 'object', properties: { field } }, dialect).properties?.['field'];

void t.test('a kind that preserves unknown fields declares no properties in its v2 schema', (t) => {
  const groupVersionKind = { 'x-kubernetes-group-version-kind': [{ group: 'a.b', kind: 'Foo', version: 'v1' }] };
  const open = { type: 'object', ...groupVersionKind };
  t.strictSame(kindSchema({ type: 'object', ...preserve }, 'v2'), open);
  t.strictSame(kindSchema(undefined, 'v2'), open);
  t.strictSame(kindSchema(undefined, 'v3'), open);
  t.match(kindSchema({ type: 'object', ...preserve }, 'v3'), {
    ...preserve,
    properties: { kind: { type: /^string$/ } },
  });
  t.end();
});

void t.test('constraints that OpenAPI v2 cannot express are dropped', (t) => {
  const string: SchemaProps = { type: 'string' };
  const cases: [name: string, field: SchemaProps, v2: object][] = [
    ['nullable', { ...string, nullable: true }, {}],
    ['a nullable list', { type: 'array', nullable: true, items: string }, {}],
    ['unknown fields', { type: 'object', properties: { a: string }, ...preserve }, preserve],
    ['a list that preserves unknown fields', { type: 'array', items: string, ...preserve }, preserve],
    ['anyOf', { ...string, anyOf: [{ pattern: 'a' }] }, string],
    [
      'a nullable field is not required',
      { type: 'object', required: ['a', 'b'], properties: { a: { ...string, nullable: true }, b: string } },
      { type: 'object', required: ['b'], properties: { a: {}, b: string } },
    ],
  ];
  for (const [name, field, v2] of cases) {
    t.strictSame(fieldOf(field, 'v2'), v2, name);
    t.strictSame(fieldOf(field, 'v3'), field, `${name}: v3 keeps the schema unchanged`);
  }
  t.end();
});

void t.test('an embedded resource that preserves unknown fields declares no properties in v2', (t) => {
  const open = { 'x-kubernetes-embedded-resource': true, ...preserve } as const;
  t.strictSame(fieldOf({ type: 'object', ...open }, 'v2'), open);
  t.hasStrict(fieldOf({ type: 'object', ...open }, 'v3'), { properties: { kind: { type: 'string' } } });
  t.end();
});
