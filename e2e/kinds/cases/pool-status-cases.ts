import { changed, ResourceCases, type Changes, type KindCase, type KindGroup } from '../kind-case.ts';
import { unstableServer } from './unstable-server.ts';

const requests = new ResourceCases('/apis/resource.k8s.io/v1alpha3/resourcepoolstatusrequests');
const slices = new ResourceCases('/apis/resource.k8s.io/v1/resourceslices');
const query = { spec: { driver: 'd.io' } };

const condition = {
  type: 'Complete',
  status: 'True',
  reason: 'Because',
  message: 'm',
  lastTransitionTime: '2026-01-01T00:00:00Z',
};
const counts = { totalDevices: 4, allocatedDevices: 1, availableDevices: 2, unavailableDevices: 1 };
const pool = { driver: 'd.io', poolName: 'a/b', generation: 1, resourceSliceCount: 1, nodeName: 'n', ...counts };
const partition = { attribute: 'd.io/a', type: 'Half', total: 2, allocatable: 1 };
const capacity = { name: 'memory', total: '1Gi', consumed: '0', available: '1Gi' };
const shareable = { fullyAvailableDevices: 1, partiallyAvailableDevices: 0, capacity: [capacity] };
const status = {
  poolCount: 2,
  pools: [{ ...pool, partitionSummary: [partition], shareableSummary: shareable }],
  conditions: [condition],
};
const first = 'pools.0';
const long = 'a'.repeat(300);

const answered = (title: string, changes: Changes, name = 'request'): KindCase =>
  requests.patch(title, name, { status: changed(status, changes) }, 'status');

export const poolStatusGroup: KindGroup = {
  name: 'pool-status',
  server: unstableServer,
  cases: [
    requests.create('request', { ...query, status }),
    requests.table('request as a table', 'request'),
    ...requests.creates(query, {
      'request with an empty spec': { spec: {} },
      'request of a bad driver': { 'spec.driver': 'D_' },
      'request of a driver in capitals': { 'spec.driver': 'D.IO' },
      'request of a bad pool': { 'spec.poolName': 'a//B_' },
      'request of an empty pool': { 'spec.poolName': '' },
      'request with limit 0': { 'spec.limit': 0 },
      'request with a limit above 1000': { 'spec.limit': 1001 },
      'request with an attribute': { 'spec.defaultPartitionTypeAttribute': 'd.io/a' },
      'request with a bad name': { 'metadata.name': 'A_' },
    }),
    requests.patch('request changes', 'request', { spec: { limit: 7 } }),
    requests.patch('request gets a label', 'request', { metadata: { labels: { a: 'b' } } }),
    ...Object.entries<Changes>({
      'without fields': { poolCount: undefined, pools: undefined, conditions: undefined },
      'with a negative count': { poolCount: -1 },
      'with an empty pool': { [first]: {} },
      'with a pool of generation 0': { [`${first}.generation`]: 0 },
      'with bad names': { [`${first}.driver`]: 'D_', [`${first}.poolName`]: 'P_', [`${first}.nodeName`]: 'N_' },
      'with negative counts': Object.fromEntries(
        [...Object.keys(counts), 'resourceSliceCount'].map((name) => [`${first}.${name}`, -1]),
      ),
      'with a long error': { [`${first}.validationError`]: long },
      'with a partition twice': { [`${first}.partitionSummary`]: [partition, partition] },
      'with an empty partition': { [`${first}.partitionSummary`]: [{}] },
      'with many partitions': { [`${first}.partitionSummary`]: Array.from({ length: 33 }, () => partition) },
      'with an empty capacity': { [`${first}.shareableSummary`]: { capacity: [{}] } },
      'with many capacities': { [`${first}.shareableSummary.capacity`]: Array.from({ length: 33 }, () => capacity) },
      'with a bad condition': { conditions: [{ ...condition, type: '', reason: '1' }] },
      'with a condition twice': { conditions: [condition, condition] },
      'with many conditions': { conditions: Array.from({ length: 11 }, (_, i) => ({ ...condition, type: `T${i}` })) },
    }).map(([title, changes]) => answered(`answer ${title}`, changes)),
    answered('answer', {}),
    requests.table('answer as a table', 'request'),
    answered('another answer', { poolCount: 3 }),
    answered('the same answer', {}),
    answered('failure', { 'conditions.0.type': 'Failed', pools: undefined }, 'request-with-an-attribute'),
    requests.table('failure as a table', 'request-with-an-attribute'),
    requests.delete('request is deleted', 'request'),
    slices.create('slice with partitions', {
      spec: {
        driver: 'd.io',
        allNodes: true,
        pool: { name: 'p', resourceSliceCount: 1 },
        devices: [],
        partitionTypeAttribute: 'd.io/a',
      },
    }),
  ],
};

const counted = { consumesCounters: [{ counterSet: 'c', counters: { memory: { value: '1Gi' } } }] };
const slice = {
  spec: {
    driver: 'd.io',
    allNodes: true,
    pool: { name: 'p', resourceSliceCount: 1 },
    devices: [{ name: 'd', ...counted, attributes: { a: { string: 'Half' } } }, { name: 'e' }],
    partitionTypeAttribute: 'd.io/a',
  },
};

const roles = new ResourceCases('/apis/rbac.authorization.k8s.io/v1/clusterroles');
const bindings = new ResourceCases('/apis/rbac.authorization.k8s.io/v1/clusterrolebindings');

/**
 * Cases that need feature gates. They check the RBAC roles and bindings of the controllers that the gates enable. They
 * also check the validation of the fields that name the partition type attribute, in ResourceSlices and
 * ResourcePoolStatusRequests.
 */
export const featureGroup: KindGroup = {
  name: 'features',
  server: {
    served: 'api/all',
    features: ['DRAResourcePoolStatus', 'DRAPartitionableDevicesType', 'GenericWorkload', 'StorageVersionAPI'],
  },
  cases: [
    ...[
      'podgroup-protection-controller',
      'resourcepoolstatusrequest-controller',
      'storage-version-garbage-collector',
    ].flatMap((name) => [
      roles.get(`role of ${name}`, `system:controller:${name}`),
      bindings.get(`binding of ${name}`, `system:controller:${name}`),
    ]),
    ...['d.io/a', 'a', 'D_/a', 'd.io/1a', '/a', 'd.io/', 'a/b/c', ''].flatMap((attribute, i) => [
      requests.create(`request ${i}`, changed(query, { 'spec.defaultPartitionTypeAttribute': attribute })),
      slices.create(`slice ${i}`, changed(slice, { 'spec.partitionTypeAttribute': attribute })),
    ]),
    ...slices.creates(slice, {
      'slice without counters': { 'spec.devices': [] },
      'slice with an int as partition type': { 'spec.devices.0.attributes.a': { int: 1 } },
      'slice without the attribute': { 'spec.devices.0.attributes': undefined },
      'slice with a qualified attribute name': { 'spec.devices.0.attributes': { 'd.io/a': { string: 'Half' } } },
    }),
  ],
};
