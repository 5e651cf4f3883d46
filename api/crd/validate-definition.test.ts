import t from 'tap';
import type { CustomResourceDefinition } from '../types/apiextensions-v1.ts';
import { validateDefinition, validateDefinitionUpdate } from './validate-definition.ts';

const definition = (root: object, withStatus: readonly string[]): CustomResourceDefinition => ({
  metadata: { name: 'foos.example.com' },
  spec: {
    group: 'example.com',
    scope: 'Cluster',
    names: { plural: 'foos', singular: 'foo', kind: 'Foo', listKind: 'FooList' },
    versions: ['v1', 'v2'].map((name) => ({
      name,
      served: true,
      storage: name === 'v1',
      schema: { openAPIV3Schema: { type: 'object', ...root } },
      ...(withStatus.includes(name) && { subresources: { status: {} } }),
    })),
  },
  status: { storedVersions: ['v1'] },
});

void t.test('an update that adds a status subresource is validated like a new CRD', async (t) => {
  for (const root of [{}, { anyOf: [{ required: ['a'] }] }, { maxProperties: 9 }]) {
    for (const withStatus of [['v1'], ['v2'], ['v1', 'v2']]) {
      const updated = definition(root, withStatus);
      const errors = validateDefinition(updated);
      t.equal(errors.length, Object.keys(root).length);
      t.strictSame(validateDefinitionUpdate(updated, definition(root, [])), errors);
      t.strictSame(validateDefinitionUpdate(updated, updated), [], 'a CRD that is already stored stays editable');
    }
  }
});

void t.test("an invalid timestamp in an embedded object's default is a validation error", async (t) => {
  const template = {
    type: 'object',
    'x-kubernetes-embedded-resource': true,
    'x-kubernetes-preserve-unknown-fields': true,
    default: { apiVersion: 'v1', kind: 'Pod', metadata: { creationTimestamp: 'today' } },
  };
  t.match(validateDefinition(definition({ properties: { template } }, [])), [{ detail: /parsing time "today"/ }]);
});

void t.test('an empty short name or category is refused', async (t) => {
  const crd = definition({}, []);
  const names = { ...crd.spec.names, shortNames: [''], categories: [''] };
  t.strictSame(
    validateDefinition({ ...crd, spec: { ...crd.spec, names } }).map(({ field }) => field),
    ['spec.names.shortNames[0]', 'spec.names.categories[0]'],
  );
});

void t.test('a schema that names a member of Object.prototype gets the usual errors', async (t) => {
  const errorsOf = (a: object) => validateDefinition(definition({ properties: { a } }, []));
  const fieldsOf = (a: object) => errorsOf(a).map(({ field }) => field);
  t.strictSame(
    fieldsOf({ type: 'constructor', format: 'int32', default: 1 }),
    fieldsOf({ type: 'other', format: 'int32', default: 1 }),
  );
  const list = { type: 'array', 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['constructor'] };
  const items = { type: 'object', properties: { name: { type: 'string' } } };
  t.match(errorsOf({ ...list, items }), [{ detail: /^entries must all be names of item properties$/ }]);
});

void t.test('a CRD with a rule may have more enum values than a call can have arguments', async (t) => {
  const code = { type: 'string', enum: Array.from({ length: 140_000 }, (_, i) => i.toString(36)) };
  const root = { properties: { code }, 'x-kubernetes-validations': [{ rule: "self.code != 'a'" }] };
  t.strictSame(validateDefinition(definition(root, [])), []);
});
