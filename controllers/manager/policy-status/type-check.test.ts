import t from 'tap';
import type { ValidatingAdmissionPolicySpec } from '../../../api/types/admissionregistration-v1.ts';
import { schemaOfKind } from './schemas.ts';
import { typeWarnings } from './type-check.ts';

const ref = (name: string) => ({ allOf: [{ $ref: `#/components/schemas/${name}` }], default: {} });
const gvk = { group: 'apps', version: 'v1', kind: 'Deployment' };
const document = {
  components: {
    schemas: {
      Deployment: {
        type: 'object',
        properties: { metadata: ref('Meta'), spec: ref('Spec') },
        'x-kubernetes-group-version-kind': [gvk],
      },
      Meta: { type: 'object', properties: { name: { type: 'string' }, generateName: { type: 'string' } } },
      Spec: {
        type: 'object',
        properties: {
          replicas: { type: 'integer' },
          limits: { type: 'object', additionalProperties: ref('Quantity') },
          next: ref('Spec'),
        },
      },
      Quantity: { oneOf: [{ type: 'string' }, { type: 'number' }] },
    },
  },
};
const schema = schemaOfKind(document, gvk) ?? {};
const warningsOf = (spec: ValidatingAdmissionPolicySpec): string[] =>
  typeWarnings({ metadata: { name: 'p' }, spec }, [{ ...gvk, schema }], undefined).map(
    ({ fieldRef, warning }) => `${fieldRef}: ${warning}`,
  );

void t.test('typeWarnings names fields that a matched kind does not have', (t) => {
  const fine =
    'object.spec.replicas < 5 && object.metadata.name != "" && quantity(object.spec.limits["cpu"]).isInteger()';
  t.strictSame(
    warningsOf({ validations: [{ expression: fine }, { expression: 'object.spec.next.next.replicas > 0' }] }),
    [
      // recursive types are resolved up to their first repetition
      [
        'spec.validations[1].expression: apps/v1, Kind=Deployment: ERROR: <input>:1:17: undefined field ',
        "'next'\n | object.spec.next.next.replicas > 0\n | ................^\n",
      ].join(''),
    ],
  );
  const [warning] = warningsOf({ validations: [{ expression: 'true', messageExpression: 'object.spec.replica' }] });
  t.match(warning, /^spec\.validations\[0\]\.messageExpression: .*undefined field 'replica'/);
  t.end();
});

void t.test('typeWarnings infers the types of variables, and does not check parameters without a schema', (t) => {
  const variables = [{ name: 'count', expression: 'object.spec.replicas' }];
  const validations = [{ expression: 'variables.count == "one"' }, { expression: 'params.any.thing == 1' }];
  const paramKind = { apiVersion: 'v1', kind: 'ConfigMap' };
  const warnings = warningsOf({ paramKind, variables, validations });
  t.equal(warnings.length, 1);
  t.match(warnings[0], /no matching overload for '_==_' applied to '\(int, string\)'/);
  t.end();
});
