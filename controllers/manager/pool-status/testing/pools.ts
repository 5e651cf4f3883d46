/** Test data for the pool status: varied device pools, with claims, taint rules and ResourcePoolStatusRequests. */
import type { Device, DeviceTaintRule, ResourceClaim, ResourceSlice } from '../../../../api/types/resource-v1.ts';
import type { ResourcePoolStatusRequest } from '../../../../api/types/resource-v1alpha3.ts';

const driver = 'd.io';
const nodeSelector = { nodeSelectorTerms: [{ matchExpressions: [{ key: 'k', operator: 'Exists' }] }] };

const slice = (
  name: string,
  pool: string,
  spec: Partial<ResourceSlice['spec']>,
  count = 1,
  generation = 1,
): ResourceSlice => ({
  metadata: { name },
  spec: {
    driver,
    pool: { name: pool, resourceSliceCount: count, generation },
    ...(!spec.nodeName && { nodeSelector }),
    ...spec,
  },
});

const part = (name: string, type: string, memory: string): Device => ({
  name,
  attributes: { profile: { string: type } },
  consumesCounters: [{ counterSet: 'card', counters: { memory: { value: memory } } }],
});
const card = [{ name: 'card', counters: { memory: { value: '80Gi' } } }];
const halves = [part('whole', 'Whole', '80Gi'), part('left', 'Half', '40Gi'), part('right', 'Half', '40Gi')];
const shared = { allowMultipleAllocations: true, capacity: { memory: { value: '10Gi' }, slots: { value: '4' } } };

export const slices: readonly ResourceSlice[] = [
  slice('plain', 'plain', {
    nodeName: 'n',
    devices: [
      { name: 'a' },
      { name: 'b', taints: [{ key: 'k', effect: 'NoSchedule' }] },
      { name: 'c', taints: [{ key: 'k', effect: 'None' }] },
      { name: 'd' },
      { name: 'e' },
    ],
  }),
  slice('old', 'changed', { nodeName: 'n', devices: [{ name: 'a' }] }, 1, 1),
  slice('new-1', 'changed', { nodeName: 'n', devices: [{ name: 'a' }] }, 2, 2),
  slice('new-2', 'changed', { nodeName: 'm', devices: [{ name: 'b' }] }, 2, 2),
  slice('card', 'divided', { sharedCounters: card }, 2),
  slice('halves', 'divided', { devices: halves }, 2),
  slice('declared-card', 'declared', { sharedCounters: card }, 2),
  slice('declared', 'declared', { devices: halves, partitionTypeAttribute: 'd.io/profile' }, 2),
  slice('uneven-card', 'uneven', { sharedCounters: card }, 2),
  slice('uneven', 'uneven', { devices: [part('a', 'Half', '40Gi'), part('b', 'Half', '20Gi')] }, 2),
  slice('shared', 'shared', { devices: [{ name: 'a', ...shared }, { name: 'b', ...shared }, { name: 'c' }] }),
];

const claim = (name: string, pool: string, device: string, more: object = {}): ResourceClaim => ({
  metadata: { name, namespace: 'default' },
  spec: { devices: { requests: [{ name: 'r', exactly: { deviceClassName: 'c' } }] } },
  status: { allocation: { devices: { results: [{ request: 'r', driver, pool, device, ...more }] } } },
});

export const claims: readonly ResourceClaim[] = [
  claim('plain', 'plain', 'a'),
  claim('half', 'divided', 'left'),
  claim('first', 'shared', 'a', { consumedCapacity: { memory: '3Gi' } }),
  claim('second', 'shared', 'a', { consumedCapacity: { memory: '1Gi', slots: '5' } }),
  claim('observer', 'shared', 'b', { adminAccess: true }),
];

export const rules: readonly DeviceTaintRule[] = [
  {
    metadata: { name: 'd' },
    spec: { deviceSelector: { driver, pool: 'plain', device: 'd' }, taint: { key: 'k', effect: 'NoExecute' } },
  },
];

const request = (name: string, spec: object = {}): ResourcePoolStatusRequest => ({
  metadata: { name },
  spec: { driver, ...spec },
});

export const requests: readonly ResourcePoolStatusRequest[] = [
  request('all'),
  request('one', { poolName: 'plain' }),
  request('few', { limit: 2 }),
  request('partitions', { defaultPartitionTypeAttribute: 'd.io/profile' }),
  request('other', { driver: 'other.io' }),
];
