import t from 'tap';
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

void t.test('a value with a schema equals its copy and no other value', (t) => {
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
