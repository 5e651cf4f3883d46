import type { SchemaValues } from './schema-values.ts';

export interface Target {
  readonly group: string;
  readonly version: string;
  readonly kind: string;
  readonly resource: string;
  /** the path of the collection, in the fuzzer's own namespace */
  readonly path: string;
  readonly verbs: readonly string[];
  readonly subresources: readonly string[];
  readonly examples: readonly object[];
}

interface Discovery {
  readonly items: readonly {
    readonly metadata: { readonly name?: string };
    readonly versions: readonly {
      readonly version: string;
      readonly resources: readonly {
        readonly resource: string;
        readonly scope: string;
        readonly verbs: readonly string[];
        readonly responseKind: { readonly kind: string };
        readonly subresources?: readonly { readonly subresource: string }[];
      }[];
    }[];
  }[];
}

/** Returns every resource in a server's discovery, each with example objects for the fuzzer to mutate. */
export function targetsOf(
  documents: readonly unknown[],
  namespace: string,
  valid: ReadonlyMap<string, readonly object[]>,
  schemas: SchemaValues,
): Target[] {
  return (documents as readonly Discovery[]).flatMap(({ items }) =>
    items.flatMap(({ metadata: { name: group = '' }, versions }) =>
      versions.flatMap(({ version, resources }) =>
        resources.map((found): Target => {
          const root = group === '' ? `/api/${version}` : `/apis/${group}/${version}`;
          const scope = found.scope === 'Namespaced' ? `/namespaces/${namespace}` : '';
          const path = `${root}${scope}/${found.resource}`;
          const { kind } = found.responseKind;
          const { properties = {} } = schemas.ofKind(group, version, kind);
          return {
            group,
            version,
            kind,
            resource: found.resource,
            path,
            verbs: found.verbs,
            subresources: (found.subresources ?? []).map(({ subresource }) => subresource),
            examples: valid.get(path) ?? [Object.hasOwn(properties, 'spec') ? { spec: {} } : {}],
          };
        }),
      ),
    ),
  );
}
