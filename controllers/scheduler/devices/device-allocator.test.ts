import t from 'tap';
import type { Node } from '../../../api/types/core-v1.ts';
import type {
  Device,
  DeviceClass,
  DeviceRequest,
  ResourceClaim,
  ResourceSlice,
} from '../../../api/types/resource-v1.ts';
import { AllocatedDevices } from './allocated-devices.ts';
import { DeviceAllocator } from './device-allocator.ts';

const driver = 'gpu.example.com';
const node: Node = { metadata: { name: 'n1' } };
const gpu = (name: string, memory: string, more: Partial<Device> = {}): Device => ({
  name,
  attributes: { numa: { int: Number(name.at(-1)) % 2 } },
  capacity: { memory: { value: memory } },
  ...more,
});
const slice = (devices: Device[], spec: Partial<ResourceSlice['spec']> = {}): ResourceSlice => ({
  metadata: { name: `s-${spec.pool?.name ?? 'n1'}` },
  spec: { driver, nodeName: 'n1', pool: { name: 'n1', generation: 1, resourceSliceCount: 1 }, devices, ...spec },
});
const classes: Record<string, DeviceClass> = { gpu: { metadata: { name: 'gpu' }, spec: {} } };
const large = `device.capacity["${driver}"].memory.compareTo(quantity("80Gi")) >= 0`;
const request = (name: string, count = 1, expression = 'true'): DeviceRequest => ({
  name,
  exactly: { deviceClassName: 'gpu', allocationMode: 'ExactCount', count, selectors: [{ cel: { expression } }] },
});
const claim = (...requests: DeviceRequest[]): ResourceClaim => ({
  metadata: { name: 'c', namespace: 'default' },
  spec: { devices: { requests } },
});

interface Case {
  readonly slices: ResourceSlice[];
  readonly claims: ResourceClaim[];
  /** the names of the devices that are allocated to other claims */
  readonly taken?: string[];
  /** `request=device` for each device */
  readonly expected: string;
}
const two = [slice([gpu('g0', '80Gi'), gpu('g1', '40Gi')])];
const same = { matchAttribute: `${driver}/numa` };
const constrained = claim(request('a', 2));
constrained.spec!.devices!.constraints = [same];
const part = (memory: string) => [{ counterSet: 'card', counters: { memory: { value: memory } } }];
const shared = { requests: { memory: '30Gi' } };

const cases: Record<string, Case> = {
  'an earlier request does not take the only device that fits a later one': {
    slices: two,
    claims: [claim(request('any')), claim(request('large', 1, large))],
    expected: 'any=g1 large=g0',
  },
  'devices allocated to other claims are skipped': {
    slices: two,
    claims: [claim(request('a'))],
    taken: ['g0'],
    expected: 'a=g1',
  },
  'too few devices': { slices: two, claims: [claim(request('a', 3))], expected: 'cannot allocate all claims' },
  'firstAvailable uses the first subrequest that can be satisfied': {
    slices: two,
    claims: [
      claim({
        name: 'a',
        firstAvailable: [
          { name: 'three', deviceClassName: 'gpu', allocationMode: 'ExactCount', count: 3 },
          { name: 'all', deviceClassName: 'gpu', allocationMode: 'All' },
        ],
      }),
    ],
    expected: 'a/all=g0 a/all=g1',
  },
  'matchAttribute selects devices with the same value': {
    slices: [slice([gpu('g0', '1Gi'), gpu('g1', '1Gi'), gpu('g2', '1Gi')])],
    claims: [constrained],
    expected: 'a=g0 a=g2',
  },
  'partitions of a GPU cannot together exceed its memory': {
    slices: [
      slice([], {
        pool: { name: 'card', generation: 1, resourceSliceCount: 2 },
        sharedCounters: [{ name: 'card', counters: { memory: { value: '80Gi' } } }],
      }),
      slice(
        [gpu('g0', '80Gi', { consumesCounters: part('80Gi') }), gpu('g1', '40Gi', { consumesCounters: part('40Gi') })],
        { pool: { name: 'card', generation: 1, resourceSliceCount: 2 } },
      ),
    ],
    claims: [claim(request('a'), request('b'))],
    expected: 'cannot allocate all claims',
  },
  'a device with enough capacity serves several requests': {
    slices: [slice([gpu('g0', '80Gi', { allowMultipleAllocations: true })])],
    claims: [claim(...['a', 'b'].map((name) => ({ name, exactly: { ...request(name).exactly!, capacity: shared } })))],
    expected: 'a=g0 b=g0',
  },
  'a tainted device is not allocated': {
    slices: [slice([gpu('g0', '80Gi', { taints: [{ key: 'broken', effect: 'NoSchedule' }] })])],
    claims: [claim(request('a'))],
    expected: 'cannot allocate all claims',
  },
};

for (const [name, { slices, claims, taken = [], expected }] of Object.entries(cases)) {
  void t.test(`allocate: ${name}`, (t) => {
    const results = taken.map((device) => ({ driver, pool: 'n1', device, request: 'x' }));
    const allocated = new AllocatedDevices([{ devices: { results } }]);
    const allocator = new DeviceAllocator(
      slices,
      allocated,
      (each) => classes[each],
      () => 'id',
    );
    const found = allocator.allocate(node, claims);
    const devices = typeof found === 'string' ? [] : found.flatMap((one) => one.devices?.results ?? []);
    t.equal(
      typeof found === 'string' ? found : devices.map((one) => `${one.request}=${one.device}`).join(' '),
      expected,
    );
    t.end();
  });
}

void t.test('an allocation has a node selector, unless its devices are available on all nodes', (t) => {
  const of = (spec: Partial<ResourceSlice['spec']>): unknown => {
    const slices = [slice([gpu('g0', '1Gi')], spec)];
    const allocator = new DeviceAllocator(
      slices,
      new AllocatedDevices([]),
      (each) => classes[each],
      () => 'id',
    );
    const found = allocator.allocate(node, [claim(request('a'))]);
    return typeof found === 'string' ? found : found[0]?.nodeSelector;
  };
  const matchFields = [{ key: 'metadata.name', operator: 'In', values: ['n1'] }];
  t.strictSame(of({}), { nodeSelectorTerms: [{ matchFields }] });
  t.equal(of({ nodeName: undefined, allNodes: true }), undefined);
  t.end();
});
