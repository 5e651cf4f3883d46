import type { ResourceColumn, ResourceInfo } from '../../api/schema/resources.ts';

export const metricsGroup = 'metrics.k8s.io';

const column = (name: string, jsonPath: string): ResourceColumn => ({
  name,
  type: 'string',
  format: name === 'Window' ? 'duration' : 'quantity',
  priority: 0,
  jsonPath,
});
const columns: readonly ResourceColumn[] = [
  { name: 'Name', type: 'string', format: 'name', priority: 0 },
  column('cpu', '.usage.cpu'),
  column('memory', '.usage.memory'),
  column('Window', '.window'),
];

const infoOf = (version: string, resource: string, kind: string, namespaced: boolean): ResourceInfo => ({
  group: metricsGroup,
  version,
  resource,
  kind,
  singular: '',
  namespaced,
  verbs: ['get', 'list'],
  shortNames: [],
  categories: [],
  subresources: [],
  columns,
  typeName: '',
  // marked as a custom resource, because it defines its table columns by JSONPath, as a CRD does
  custom: { listKind: `${kind}List`, schema: undefined },
});

/** The resources of metrics.k8s.io, with the preferred version first. */
export const metricsResources: readonly ResourceInfo[] = ['v1', 'v1beta1'].flatMap((version) => [
  infoOf(version, 'nodes', 'NodeMetrics', false),
  infoOf(version, 'pods', 'PodMetrics', true),
]);
