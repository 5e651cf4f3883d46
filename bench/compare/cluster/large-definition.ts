const fieldsInEach = 7;
const depth = 4;

const propertiesAt = (level: number): object =>
  Object.fromEntries(
    Array.from({ length: fieldsInEach }, (_, i) => [
      `p${i}`,
      level === 0 ? { type: 'string' } : { type: 'object', properties: propertiesAt(level - 1) },
    ]),
  );

/** Returns a CRD with 20,000 fields and 0.5 MB, like those of large operators. `plural` must end with s. */
export function largeDefinition(plural: string): object {
  const singular = plural.slice(0, -1);
  const group = 'shop.example.com';
  const schema = { openAPIV3Schema: { type: 'object', properties: propertiesAt(depth) } };
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.${group}` },
    spec: {
      group,
      scope: 'Namespaced',
      names: { kind: singular[0]?.toUpperCase() + singular.slice(1), plural, singular },
      versions: [{ name: 'v1', served: true, storage: true, schema }],
    },
  };
}
