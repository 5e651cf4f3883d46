import t from 'tap';
import { seededRandom } from '../../base/random.ts';
import { deepEqual } from '../meta/deep-equal.ts';
import { integerValue } from '../meta/large-integer.ts';
import { fromJson } from './json-values.ts';
import type { CelList, CelValue } from './values.ts';
import { celEqual } from './libraries/equality.ts';
import { valueOf } from './schema-values.ts';
import { hasShape, shapeOf, type SchemaNode } from './schema-shape.ts';

const leaves: readonly SchemaNode[] = [
  {},
  { type: 'string' },
  { type: 'integer' },
  { type: 'null' },
  { type: 'object' },
  { type: 'array' },
  { 'x-kubernetes-int-or-string': true },
  { 'x-kubernetes-preserve-unknown-fields': true },
  { type: 'object', 'x-kubernetes-embedded-resource': true },
];

const around = (node: SchemaNode): SchemaNode[] => [
  node,
  { type: 'array', items: node },
  { type: 'object', additionalProperties: node },
  { type: 'object', additionalProperties: node, 'x-kubernetes-embedded-resource': true },
  { type: 'object', properties: { a: node } },
];

void t.test('hasShape is true exactly when shapeOf returns a shape', (t) => {
  const cases = leaves
    .flatMap(around)
    .flatMap(around)
    .flatMap((node) => [false, true].map((isResource) => ({ node, isResource })));
  const shaped = cases.filter(({ node, isResource }) => shapeOf(node, 'a', isResource) !== undefined);
  t.ok(shaped.length > 0 && shaped.length < cases.length);
  t.strictSame(
    cases.filter(({ node, isResource }) => hasShape(node, isResource)),
    shaped,
  );
  t.end();
});

void t.test('a CEL value built from a schema equals its copy and no other value', (t) => {
  const text = { type: 'string', nullable: true };
  const setOf = (format: string): SchemaNode => ({
    type: 'array',
    'x-kubernetes-list-type': 'set',
    items: { type: 'string', format },
  });
  const cases: [SchemaNode, unknown[]][] = [
    [{ type: 'object', properties: { a: text, b: text } }, [{}, { a: null }, { b: null }, { a: 'x' }, { b: 'x' }]],
    [
      setOf('duration'),
      [
        ['1s', '2s'],
        ['1s', '3s'],
      ],
    ],
    [setOf('date'), [['2024-01-01'], ['2024-01-02']]],
  ];
  for (const [node, values] of cases) {
    const shape = shapeOf(node, 'a')!;
    for (const value of values) {
      t.strictSame(
        values.filter((other) => celEqual(valueOf(shape, value), valueOf(shape, other))),
        [value],
      );
    }
  }
  t.end();
});

void t.test('sets, map lists and their unions are equal exactly when they have the same items', (t) => {
  const random = seededRandom(1);
  const coin = (): boolean => random.below(2) === 0;
  const integer = { type: 'integer' };
  const struct = { type: 'object', properties: { a: integer, b: integer } };
  const pair = (a: number): object => (coin() ? { a, b: 0 } : { b: 0, a });
  const cases: [title: string, listType: string, items: SchemaNode, item: (id: number) => unknown][] = [
    ['integers', 'set', integer, (id) => id],
    ['large integers', 'set', integer, (id) => integerValue(2n ** 60n + BigInt(id))],
    ['maps', 'set', { type: 'object', additionalProperties: integer }, pair],
    ['objects', 'set', struct, pair],
    ['a map list', 'map', struct, pair],
  ];
  const someIds = (): number[] => (coin() ? [0, 1, 2] : [2, 0, 1]).filter(coin);
  const members = (ids: number[]): string => [...new Set(ids)].sort((a, b) => a - b).join();
  for (const [title, type, items, item] of cases) {
    const node = { type: 'array', items, 'x-kubernetes-list-type': type, 'x-kubernetes-list-map-keys': ['a'] };
    const list = (ids: number[]): CelList => valueOf(shapeOf(node, 'a')!, ids.map(item)) as CelList;
    const rounds = Array.from({ length: 200 }, () => ({ a: someIds(), b: someIds(), c: someIds() }));
    const wrong = rounds.find(
      ({ a, b, c }) =>
        celEqual(list(a), list(b)) !== (members(a) === members(b)) ||
        celEqual(list(a).concat(list(b)), fromJson(c.map(item))) !== (members([...a, ...b]) === members(c)) ||
        list(a).concat(list(b)).concat(list(c)).size !== new Set([...a, ...b, ...c]).size,
    );
    t.equal(JSON.stringify(wrong), undefined, title);
  }
  t.end();
});

void t.test('objects are equal exactly when their declared fields are, even those that CEL cannot read', (t) => {
  const random = seededRandom(1);
  const raw = { 'x-kubernetes-preserve-unknown-fields': true };
  const text = { type: 'string', nullable: true };
  const properties = { ref: text, '2fa': text, inline: raw, values: { type: 'object', additionalProperties: raw } };
  const shape = shapeOf({ type: 'object', properties, ...raw }, 'a')!;
  const choices = { ref: ['x', null], '2fa': ['x', null], inline: [{ a: 1 }, 2], values: [{ a: 1 }, { b: 1 }] };
  const someFields = (): object =>
    Object.fromEntries(
      Object.entries(choices).flatMap(([name, values]) =>
        random.below(3) === 0 ? [[name, values[random.below(2)]]] : [],
      ),
    );
  // unknown fields give all objects the same size
  const padded = (fields: object): CelValue => {
    const padding = Array.from({ length: 4 - Object.keys(fields).length }, (_, i) => [`unknown${i}`, 0]);
    return valueOf(shape, { ...fields, ...Object.fromEntries(padding) });
  };
  const wrong = Array.from({ length: 2000 }, () => [someFields(), someFields()] as const).find(
    ([a, b]) =>
      celEqual(padded(a), padded(b)) !== deepEqual(a, b) || celEqual(padded(b), padded(a)) !== deepEqual(a, b),
  );
  t.equal(JSON.stringify(wrong), undefined);
  t.ok(
    celEqual(valueOf(shape, { a: 1 }), valueOf(shape, { b: 1 })),
    'as in Kubernetes, unknown fields may differ in name',
  );
  t.end();
});
