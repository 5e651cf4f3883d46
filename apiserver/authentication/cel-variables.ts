/** The variables of expressions in the authentication and authorization files, with their types. */
import type { Environment } from '../../api/cel/environment.ts';
import { kubernetesEnvironment } from '../../api/cel/kubernetes-environment.ts';
import { shapeOf, structsOf, type SchemaNode } from '../../api/cel/schema-shape.ts';

export type Variable = 'claims' | 'user' | 'request';

const text: SchemaNode = { type: 'string' };
const texts: SchemaNode = { type: 'array', items: text };
const object = (textFields: readonly string[], others: Record<string, SchemaNode> = {}): SchemaNode => ({
  type: 'object',
  properties: { ...Object.fromEntries(textFields.map((name) => [name, text])), ...others },
});

const membership = { groups: texts, extra: { type: 'object', additionalProperties: texts } };
const selector = object(['rawSelector'], {
  requirements: { type: 'array', items: object(['key', 'operator'], { values: texts }) },
});
const schemas = {
  user: object(['username', 'uid'], membership),
  request: object(['user', 'uid'], {
    ...membership,
    nonResourceAttributes: object(['path', 'verb']),
    resourceAttributes: object(['namespace', 'verb', 'group', 'version', 'resource', 'subresource', 'name'], {
      fieldSelector: selector,
      labelSelector: selector,
    }),
  }),
};

/** Returns an environment that knows the variable's fields. `claims` is untyped: its fields vary by issuer. */
export function typedEnvironment(variable: Exclude<Variable, 'claims'>): Environment {
  const shape = shapeOf(schemas[variable], `kubernetes.${variable}`)!;
  return kubernetesEnvironment.withStructs(structsOf(shape)).withVariables({ [variable]: shape.type });
}
