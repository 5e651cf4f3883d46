import t from 'tap';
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
