import t from 'tap';
import type { Node } from '../../../api/types/core-v1.ts';
import type {
  Device,
  DeviceClass,
  DeviceRequest,
  ResourceClaim,
  ResourceSlice,
} from '../../../api/types/resource-v1.ts';
import { seededRandom } from '../../../base/random.ts';
import { countCalls } from '../../../base/testing/effort.ts';
import { messageOf } from '../../../base/message-of.ts';
import { AllocatedDevices } from './allocated-devices.ts';
import { DeviceAllocator } from './device-allocator.ts';
import { PoolCounters } from './device-counters.ts';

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

const gpus = (count: number): Device[] => Array.from({ length: count }, (_, i) => gpu(`g${i}`, '1Gi'));
const overLimit = (name: string, count: number, before: number): string =>
  `claim default/c, request ${name}: adding ${count} devices exceeds the claim limit of 32, with ${before} already accounted for`;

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
  'a later request rules out a large group of devices': {
    slices: [slice([...gpus(32), gpu('nic1', '80Gi')])],
    claims: [{ spec: { devices: { requests: [request('a', 8), request('b', 1, large)], constraints: [same] } } }],
    expected: 'a=g1 a=g3 a=g5 a=g7 a=g9 a=g11 a=g13 a=g15 b=nic1',
  },
  'one device too few among many': {
    slices: [slice(gpus(24))],
    claims: [claim(request('a', 12), request('b', 13))],
    expected: 'cannot allocate all claims',
  },
  'two requests exceed the limit of a claim': {
    slices: [slice(gpus(40))],
    claims: [claim(request('a', 20), request('b', 13))],
    expected: overLimit('b', 13, 20),
  },
  'all devices exceed the limit of a claim': {
    slices: [slice(gpus(40))],
    claims: [claim({ name: 'a', exactly: { deviceClassName: 'gpu', allocationMode: 'All' } })],
    expected: overLimit('a', 40, 0),
  },
  'an alternative within the limit follows one above it': {
    slices: [slice(gpus(40))],
    claims: [
      claim({
        name: 'a',
        firstAvailable: [33, 1].map((count) => ({ name: `n${count}`, deviceClassName: 'gpu', count })),
      }),
    ],
    expected: 'a/n1=g0',
  },
  'a tainted device is not allocated': {
    slices: [slice([gpu('g0', '80Gi', { taints: [{ key: 'broken', effect: 'NoSchedule' }] })])],
    claims: [claim(request('a'))],
    expected: 'cannot allocate all claims',
  },
};

function outcomeOf({ slices, claims, taken = [] }: Omit<Case, 'expected'>): string {
  const results = taken.map((device) => ({ driver, pool: 'n1', device, request: 'x' }));
  const allocated = new AllocatedDevices([{ devices: { results } }]);
  const allocator = new DeviceAllocator(
    slices,
    allocated,
    (each) => classes[each],
    () => 'id',
  );
  try {
    const found = allocator.allocate(node, claims);
    if (typeof found === 'string') return found;
    return found
      .flatMap((one) => one.devices?.results ?? [])
      .map((one) => `${one.request}=${one.device}`)
      .join(' ');
  } catch (error) {
    return messageOf(error);
  }
}

for (const [name, each] of Object.entries(cases)) {
  void t.test(`allocate: ${name}`, (t) => {
    t.equal(outcomeOf(each), each.expected);
    t.end();
  });
}

/** With `isPlain`, each device has a capacity of its own that no request reads, so the search can skip none. */
function randomCase(seed: number, isPlain: boolean): Omit<Case, 'expected'> {
  const random = seededRandom(seed);
  const pick = <T>(...values: T[]): T => values[random.below(values.length)]!;
  const rarely = <T>(value: T): T | undefined => (random.below(5) === 0 ? value : undefined);
  const several = <T>(count: number, make: (i: number) => T): T[] => Array.from({ length: count }, (_, i) => make(i));
  const variations: (() => Partial<Device>)[] = [
    () => ({ attributes: pick<Device['attributes']>({}, { numa: { int: 0 } }, { numa: { int: 1 } }) }),
    () => ({ taints: rarely([{ key: 'k', effect: 'NoSchedule' }]) }),
    () => ({ consumesCounters: part(pick('10Gi', '40Gi')) }),
    () => ({ allowMultipleAllocations: pick(true, false) }),
  ];
  const vary = pick(...variations);
  const devices = several(6, (i) => {
    const serial = { value: isPlain ? `${i}` : '0', requestPolicy: { default: '0' } };
    const capacity = { memory: { value: pick('40Gi', '80Gi') }, serial };
    return gpu(`g${i}`, '', { capacity, ...vary() });
  });
  const wish = (name: string) => ({
    ...request(name, pick(1, 1, 2, 3), pick('true', 'true', large, `device.attributes["${driver}"].numa == 1`))
      .exactly!,
    ...(random.below(10) === 0 && { allocationMode: 'All' as const }),
    capacity: pick(undefined, shared, { requests: { memory: '50Gi' } }),
    tolerations: rarely([{ operator: 'Exists' as const }]),
  });
  const randomRequest = (name: string): DeviceRequest =>
    rarely({ name, firstAvailable: ['x', 'y'].map((sub) => ({ ...wish(sub), name: sub })) }) ?? {
      name,
      exactly: { ...wish(name), adminAccess: rarely(true) },
    };
  const claims = several(pick(1, 2), (): ResourceClaim => {
    const constraints = pick([], [], [same], [{ distinctAttribute: same.matchAttribute, requests: ['r0'] }]);
    return { spec: { devices: { requests: several(pick(1, 2), (i) => randomRequest(`r${i}`)), constraints } } };
  });
  const pool = { name: 'n1', generation: 1, resourceSliceCount: 2 };
  const sharedCounters = [{ name: 'card', counters: { memory: { value: '100Gi' } } }];
  return { slices: [slice([], { pool, sharedCounters }), slice(devices, { pool })], claims, taken: rarely(['g1']) };
}

void t.test('skipping interchangeable devices saves tries and changes no result', (t) => {
  const run = (isPlain: boolean) => {
    const outcomes: string[] = [];
    const tries = countCalls(PoolCounters.prototype, 'take', () => {
      for (let seed = 0; seed < 600; seed++) outcomes.push(`seed ${seed}: ${outcomeOf(randomCase(seed, isPlain))}`);
    });
    return { outcomes, tries };
  };
  const plain = run(true);
  const pruned = run(false);
  t.strictSame(pruned.outcomes, plain.outcomes);
  t.ok(pruned.tries < plain.tries, `${pruned.tries} tries instead of ${plain.tries}`);
  t.end();
});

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
