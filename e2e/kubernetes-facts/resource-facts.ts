/** Reads from a running kube-apiserver which resources it serves, for api/data/kubernetes-resources.json. */
import type { ResourceFacts } from '../../api/schema/table.ts';
import type { Send } from '../kinds/play.ts';

interface DiscoveredResource {
  readonly name: string;
  readonly singularName: string;
  readonly namespaced: boolean;
  readonly kind: string;
  readonly group?: string;
  readonly version?: string;
  readonly verbs: string[];
  readonly shortNames?: string[];
  readonly categories?: string[];
}
interface TableAnswer {
  readonly columnDefinitions?: { name: string; type: string; format: string; priority: number }[];
}

const asTable = { accept: 'application/json;as=Table;v=v1;g=meta.k8s.io' };

export async function getJson<T>(send: Send, path: string, headers?: Record<string, string>): Promise<T> {
  const { status, json, text } = await send('GET', path, headers === undefined ? {} : { headers });
  if (status !== 200) throw new Error(`GET ${path} answered ${status}: ${text.slice(0, 300)}`);
  return json as T;
}

/** Returns all served group versions in discovery order, where a group's stable versions precede its unstable ones. */
async function groupVersions(send: Send): Promise<{ group: string; version: string; path: string }[]> {
  const { groups } = await getJson<{ groups: { name: string; versions: { version: string }[] }[] }>(send, '/apis');
  const named = groups.flatMap(({ name, versions }) =>
    versions.map(({ version }) => ({ group: name, version, path: `/apis/${name}/${version}` })),
  );
  return [{ group: '', version: 'v1', path: '/api/v1' }, ...named];
}

async function columnsOf(send: Send, path: string, verbs: readonly string[]): Promise<ResourceFacts['columns']> {
  if (!verbs.includes('list')) return undefined;
  const table = await getJson<TableAnswer>(send, `${path}?limit=1`, asTable);
  return table.columnDefinitions?.map(({ name, type, format, priority }) => [name, type, format, priority]);
}

/**
 * Returns the served resources. Leaves out a resource's alpha or beta version if discovery lists another version first,
 * because Kuorum uses the first version's entry for both.
 */
export async function readResources(send: Send): Promise<ResourceFacts[]> {
  const facts: ResourceFacts[] = [];
  for (const { group, version, path } of await groupVersions(send)) {
    const { resources } = await getJson<{ resources: DiscoveredResource[] }>(send, path);
    const isNew = (name: string): boolean =>
      /^v\d+$/.test(version) || !facts.some((fact) => fact.group === group && fact.resource === name);
    for (const resource of resources.filter(({ name }) => !name.includes('/') && isNew(name))) {
      const { name, kind, verbs, shortNames, categories, singularName } = resource;
      const subresources = resources
        .filter((other) => other.name.startsWith(`${name}/`))
        .map((other) => ({
          name: other.name.slice(name.length + 1),
          kind: other.kind,
          group: other.group ?? '',
          version: other.version ?? '',
          verbs: other.verbs,
        }));
      const columns = await columnsOf(send, `${path}/${name}`, verbs);
      facts.push({
        group,
        version,
        resource: name,
        kind,
        scope: resource.namespaced ? 'Namespaced' : 'Cluster',
        verbs,
        ...(shortNames === undefined ? {} : { shortNames }),
        ...(categories === undefined ? {} : { categories }),
        singularResource: singularName,
        ...(subresources.length === 0 ? {} : { subresources }),
        ...(columns === undefined ? {} : { columns }),
      });
    }
  }
  return facts;
}
