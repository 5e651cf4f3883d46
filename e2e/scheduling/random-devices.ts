import type {
  Device,
  DeviceClass,
  DeviceRequest,
  DeviceTaintRule,
  DeviceToleration,
  ExactDeviceRequest,
  ResourceClaim,
  ResourceSlice,
} from '../../api/types/resource-v1.ts';
import type { Dice } from './dice.ts';
import { zoneLabel, zones } from './random-nodes.ts';
import { namespaceNames } from './random-terms.ts';

const driver = 'gpu.example.com';
const own = `device.attributes["${driver}"]`;
const cel = (expression: string) => ({ cel: { expression } });

/** The DeviceClasses that every random cluster has. */
export const deviceClasses: readonly DeviceClass[] = [
  { metadata: { name: 'gpu' }, spec: { selectors: [cel(`device.driver == "${driver}"`)] } },
  {
    metadata: { name: 'large' },
    spec: {
      selectors: [cel(`device.capacity["${driver}"].memory.compareTo(quantity("40Gi")) >= 0`)],
      extendedResourceName: 'example.com/accelerator',
    },
  },
];

function deviceOf(dice: Dice, name: string): Device {
  const shared = dice.chance(0.2);
  return {
    name,
    attributes: {
      model: { string: dice.of('a', 'b') },
      numa: { int: dice.below(2) },
      [`${driver}/version`]: { version: dice.of('1.2.0', '2.0.0') },
    },
    capacity: { memory: { value: dice.of('20Gi', '40Gi', '80Gi') } },
    ...(shared && { allowMultipleAllocations: true }),
    taints: dice.maybe(0.1, () => [
      { key: 'broken', value: 'fan', effect: dice.of('NoSchedule', 'NoExecute', 'None') },
    ]),
  };
}

/** Partitions of one device, which share its memory. */
function partitioned(dice: Dice, pool: string): ResourceSlice['spec'][] {
  const common = { driver, pool: { name: pool, generation: 1, resourceSliceCount: 2 } };
  const memory = (value: string) => ({ counterSet: 'gpu', counters: { memory: { value } } });
  return [
    { ...common, sharedCounters: [{ name: 'gpu', counters: { memory: { value: '80Gi' } } }] },
    {
      ...common,
      devices: [
        { ...deviceOf(dice, 'whole'), consumesCounters: [memory('80Gi')] },
        { ...deviceOf(dice, 'half0'), consumesCounters: [memory('40Gi')] },
        { ...deviceOf(dice, 'half1'), consumesCounters: [memory('40Gi')] },
      ],
    },
  ];
}

function slicesOf(dice: Dice, id: string, hosts: readonly string[]): ResourceSlice[] {
  const local = hosts
    .filter(() => dice.chance(0.6))
    .flatMap((nodeName): ResourceSlice['spec'][] => {
      if (dice.chance(0.2)) return partitioned(dice, nodeName).map((spec) => ({ ...spec, nodeName }));
      const devices = dice.some(3, (i) => deviceOf(dice, `d${i}`));
      // some pools lack a slice, as during an update
      const resourceSliceCount = dice.chance(0.05) ? 2 : 1;
      return [{ driver, nodeName, devices, pool: { name: nodeName, generation: 1, resourceSliceCount } }];
    });
  const everywhere = dice.maybe(0.3, (): ResourceSlice['spec'] => ({
    driver,
    pool: { name: `shared-${id}`, generation: 1, resourceSliceCount: 1 },
    devices: [deviceOf(dice, 's0')],
    ...dice.of<Partial<ResourceSlice['spec']>>(
      { allNodes: true },
      {
        nodeSelector: {
          nodeSelectorTerms: [{ matchExpressions: [{ key: zoneLabel, operator: 'In', values: [dice.of(...zones)] }] }],
        },
      },
    ),
  }));
  return [...local, ...(everywhere ? [everywhere] : [])].map((spec, i) => ({
    metadata: { name: `slice${i}-${id}` },
    spec,
  }));
}

const tolerationOf = (dice: Dice): DeviceToleration =>
  dice.of<DeviceToleration>(
    { operator: 'Exists' },
    { key: 'broken', operator: 'Equal', value: 'fan', effect: 'NoSchedule' },
  );

const exactly = (dice: Dice): ExactDeviceRequest => ({
  deviceClassName: dice.chance(0.05) ? 'missing' : dice.of('gpu', 'large'),
  ...(dice.chance(0.15) ? { allocationMode: 'All' } : { allocationMode: 'ExactCount', count: 1 + dice.below(2) }),
  selectors: dice.maybe(0.3, () => [
    cel(
      dice.of(
        `${own}.model == "a"`,
        `${own}.version.isGreaterThan(semver("1.5.0"))`,
        `cel.bind(d, ${own}, d.numa == 0)`,
      ),
    ),
  ]),
  tolerations: dice.maybe(0.2, () => [tolerationOf(dice)]),
  capacity: dice.maybe(0.2, () => ({ requests: { memory: dice.of('10Gi', '50Gi') } })),
});

function requestOf(dice: Dice, name: string): DeviceRequest {
  if (dice.chance(0.75)) return { name, exactly: exactly(dice) };
  return { name, firstAvailable: ['best', 'other'].map((each) => ({ name: each, ...exactly(dice) })) };
}

function claimOf(dice: Dice, name: string, slices: readonly ResourceSlice[]): ResourceClaim {
  const requests = ['r0', ...dice.some(1, () => 'r1')].map((each) => requestOf(dice, each));
  const slice = dice.of(...slices);
  const device = slice?.spec.devices?.[0];
  const attribute = `${driver}/${dice.of('numa', 'model')}`;
  const local = slice?.spec.nodeName;
  return {
    metadata: { name, namespace: dice.of(...namespaceNames) },
    spec: {
      devices: {
        requests,
        constraints: dice.maybe(0.3, () => [
          dice.chance(0.7) ? { matchAttribute: attribute } : { distinctAttribute: attribute },
        ]),
      },
    },
    ...(device !== undefined &&
      !device.allowMultipleAllocations &&
      dice.chance(0.3) && {
        status: {
          allocation: {
            devices: { results: [{ request: 'r0', driver, pool: slice.spec.pool.name, device: device.name }] },
            ...(local && {
              nodeSelector: {
                nodeSelectorTerms: [{ matchFields: [{ key: 'metadata.name', operator: 'In', values: [local] }] }],
              },
            }),
          },
        },
      }),
  };
}

export interface RandomDevices {
  readonly slices: readonly ResourceSlice[];
  readonly deviceClaims: readonly ResourceClaim[];
  readonly taintRules: readonly DeviceTaintRule[];
}

export function randomDevices(dice: Dice, id: string, hosts: readonly string[]): RandomDevices {
  const slices = slicesOf(dice, id, hosts);
  const taken = new Set<string>();
  const deviceClaims = Array.from({ length: 4 }, (_, i) => claimOf(dice, `dc${i}-${id}`, slices)).map((claim) => {
    const result = claim.status?.allocation?.devices?.results?.[0];
    const device = `${result?.pool}/${result?.device}`;
    if (result === undefined || !taken.has(device)) {
      taken.add(device);
      return claim;
    }
    return { ...claim, status: undefined };
  });
  const taintRules = dice.some(1, () => ({
    metadata: { name: `rule-${id}` },
    spec: {
      deviceSelector: dice.of({ driver }, { pool: dice.of(...hosts) }, { driver, device: 'd0' }),
      taint: { key: 'broken', value: 'rule', effect: 'NoSchedule' },
    },
  }));
  return { slices, deviceClaims, taintRules };
}
