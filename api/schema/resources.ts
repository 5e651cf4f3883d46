/** The API server's resources, and their metadata for discovery, routing and tables. */
import { unstableVersions } from './unstable-versions.ts';
import { apiVersionOf, typeOf } from './schema.ts';
import { resourceFacts } from './table.generated.ts';
import type { ResourceFacts } from './table.ts';

export interface ResourceColumn {
  readonly name: string;
  readonly type: string;
  readonly format: string;
  /** 0 for columns that are always shown; higher ones appear only in wide output */
  readonly priority: number;
  /** only for custom resources: the path of the value, and a description */
  readonly jsonPath?: string;
  readonly description?: string;
}

export interface SubresourceInfo {
  /** e.g. `status`, `scale`, `binding` */
  readonly name: string;
  readonly group: string;
  readonly version: string;
  readonly kind: string;
  readonly verbs: readonly string[];
}

export interface CustomDocument {
  readonly listKind: string;
  /** the version that the CRD marks for storage, such as `v1`; absent if there is none */
  readonly storageVersion?: string | undefined;
  /** the OpenAPI v3 schema from the CRD */
  readonly schema: object | undefined;
}

export interface ResourceInfo {
  readonly group: string;
  readonly version: string;
  /** the plural name in paths */
  readonly resource: string;
  readonly kind: string;
  readonly singular: string;
  readonly namespaced: boolean;
  readonly verbs: readonly string[];
  readonly shortNames: readonly string[];
  readonly categories: readonly string[];
  readonly subresources: readonly SubresourceInfo[];
  readonly columns: readonly ResourceColumn[];
  /** e.g. `io.k8s.api.core.v1.Pod` */
  readonly typeName: string;
  /** only for custom resources, which the type table does not describe */
  readonly custom?: CustomDocument;
}

const infoOf = (facts: ResourceFacts, typeName: string): ResourceInfo => ({
  group: facts.group,
  version: facts.version,
  resource: facts.resource,
  kind: facts.kind,
  singular: facts.singularResource ?? facts.kind.toLowerCase(),
  namespaced: facts.scope === 'Namespaced',
  verbs: facts.verbs,
  shortNames: facts.shortNames ?? [],
  categories: facts.categories ?? [],
  subresources: facts.subresources ?? [],
  columns: (facts.columns ?? []).map(([name, type, format, priority]) => ({ name, type, format, priority })),
  typeName,
});

/** All resources in the type table, each in its main version, in the order that API discovery lists them. */
export const resources: readonly ResourceInfo[] = resourceFacts.flatMap((facts) => {
  const typeName = typeOf(facts.group, facts.version, facts.kind);
  return typeName === undefined ? [] : [infoOf(facts, typeName)];
});

const inVersion = (info: ResourceInfo, version: string): ResourceInfo => ({
  ...info,
  version,
  typeName: typeOf(info.group, version, info.kind) ?? info.typeName,
  subresources: info.subresources.map((sub) =>
    sub.group === info.group && sub.version !== '' ? { ...sub, version } : sub,
  ),
});

/** The alpha and beta versions of `resources`. They are served only when enabled. */
export const unstableResources: readonly ResourceInfo[] = unstableVersions.flatMap(
  ({ group, version, resources: names, main = 'v1' }) =>
    resources
      .filter((info) => info.group === group && info.version === main && main !== version)
      .filter(({ resource }) => names.includes(resource))
      .map((info) => inVersion(info, version)),
);

const all = [...resources, ...unstableResources];
const byResource = new Map(all.map((r) => [`${apiVersionOf(r)}/${r.resource}`, r]));
const byKind = new Map(all.map((r) => [`${apiVersionOf(r)}/${r.kind}`, r]));

/** `resourceFor('apps', 'v1', 'deployments')` */
export const resourceFor = (group: string, version: string, resource: string): ResourceInfo | undefined =>
  byResource.get(`${apiVersionOf({ group, version })}/${resource}`);

/** `resourceForKind('apps', 'v1', 'Deployment')` */
export const resourceForKind = (group: string, version: string, kind: string): ResourceInfo | undefined =>
  byKind.get(`${apiVersionOf({ group, version })}/${kind}`);
