import { newestSlices } from '../../../api/kinds/resource/newest-slices.ts';
import { nodeMatchesSelector } from '../../../api/pods/node-selection.ts';
import type { Node, NodeSelector } from '../../../api/types/core-v1.ts';
import type { CounterSet, Device, ResourceSlice } from '../../../api/types/resource-v1.ts';

/** A device with the slice that offers it. */
export interface OfferedDevice {
  /** driver/pool/name */
  readonly id: string;
  readonly device: Device;
  readonly slice: ResourceSlice;
  readonly pool: DevicePool;
}

/** A driver's pool of devices, as seen from one node. */
export interface DevicePool {
  /** driver/name */
  readonly id: string;
  /** `updating` while slices are missing; `invalid` if they contradict each other */
  readonly state: 'usable' | 'updating' | 'invalid';
  /** the slices that offer devices to this node; empty unless the pool is `usable` */
  readonly slices: readonly ResourceSlice[];
  /** the slices that offer devices to any node. Devices allocated on other nodes also consume the pool's counters */
  readonly allSlices: readonly ResourceSlice[];
  readonly counterSets: ReadonlyMap<string, CounterSet>;
}

export const poolIdOf = ({ spec }: ResourceSlice): string => `${spec.driver}/${spec.pool.name}`;
export const deviceIdOf = (slice: ResourceSlice, { name }: Device): string => `${poolIdOf(slice)}/${name}`;

interface NodeSelection {
  readonly nodeName?: string;
  readonly allNodes?: boolean;
  readonly nodeSelector?: NodeSelector;
}

/** True if the selection includes the node. Undefined if none of the three fields is set. */
function isAt({ nodeName, allNodes, nodeSelector }: NodeSelection, node: Node): boolean | undefined {
  if (nodeName) return nodeName === node.metadata?.name;
  if (allNodes) return true;
  return nodeSelector && nodeMatchesSelector(node, nodeSelector);
}

export const isDeviceAt = (slice: ResourceSlice, device: Device, node: Node): boolean =>
  slice.spec.perDeviceNodeSelection !== true || isAt(device, node) === true;

const isSliceAt = ({ spec }: ResourceSlice, node: Node): boolean =>
  spec.perDeviceNodeSelection
    ? (spec.devices ?? []).some((device) => isAt(device, node) === true)
    : isAt(spec, node) === true;

/**
 * False if a device of the slice uses `compatibilityGroups`. That field needs a feature gate that is off by default, so
 * we ignore such slices.
 */
const isKnown = ({ spec }: ResourceSlice): boolean =>
  !(spec.devices ?? []).some(({ consumesCounters }) =>
    consumesCounters?.some(({ compatibilityGroups }) => (compatibilityGroups?.length ?? 0) > 0),
  );

/** Keeps the slices of each pool's newest generation. */
const newest = (slices: readonly ResourceSlice[]): Map<string, ResourceSlice[]> =>
  new Map(Array.from(Map.groupBy(slices, poolIdOf), ([id, pool]) => [id, newestSlices(pool)]));

/** True if names are unique, and devices use only counters that exist. */
function isConsistent(
  offered: readonly ResourceSlice[],
  all: readonly ResourceSlice[],
  sets: readonly CounterSet[],
): boolean {
  const names = offered.flatMap(({ spec }) => (spec.devices ?? []).map(({ name }) => name));
  if (new Set(names).size < names.length || new Set(sets.map(({ name }) => name)).size < sets.length) return false;
  const byName = new Map(sets.map((set) => [set.name, set]));
  return all.every(({ spec }) =>
    (spec.devices ?? []).every((device) =>
      (device.consumesCounters ?? []).every(({ counterSet, counters }) => {
        const known = byName.get(counterSet)?.counters;
        return known !== undefined && Object.keys(counters ?? {}).every((name) => Object.hasOwn(known, name));
      }),
    ),
  );
}

const byName = (a: ResourceSlice, b: ResourceSlice): number =>
  (a.metadata?.name ?? '') < (b.metadata?.name ?? '') ? -1 : 1;

const needsPreparation = ({ slices }: DevicePool): boolean =>
  slices.some(({ spec }) => spec.devices?.some(({ bindingConditions }) => bindingConditions !== undefined));

const inOrder = (a: DevicePool, b: DevicePool): number =>
  Number(needsPreparation(a)) - Number(needsPreparation(b)) || (a.id < b.id ? -1 : 1);

/** All devices of the cluster, as drivers have published them. */
export class OfferedDevices {
  /** slices by their `nodeName`; those without one are under '' */
  readonly #byNode: ReadonlyMap<string, readonly ResourceSlice[]>;
  readonly #byPool: ReadonlyMap<string, readonly ResourceSlice[]>;
  readonly #newest: ReadonlyMap<string, readonly ResourceSlice[]>;

  constructor(slices: readonly ResourceSlice[]) {
    const known = slices.filter(isKnown);
    this.#byNode = Map.groupBy(known, ({ spec }) => spec.nodeName ?? '');
    this.#byPool = Map.groupBy(known, poolIdOf);
    this.#newest = newest(slices);
  }

  /**
   * Finds the pools with devices for the node, in the order in which the allocator tries them. Pools whose devices have
   * `bindingConditions` come last.
   */
  poolsFor(node: Node): DevicePool[] {
    const own = this.#byNode.get(node.metadata?.name ?? '') ?? [];
    const shared = (this.#byNode.get('') ?? []).filter((slice) => isSliceAt(slice, node));
    const pools = [...newest([...own, ...shared])].map(([id, local]) => this.#poolOf(id, local));
    return pools.filter((pool) => pool !== undefined).sort(inOrder);
  }

  #poolOf(id: string, local: readonly ResourceSlice[]): DevicePool | undefined {
    const { generation, resourceSliceCount } = local[0]!.spec.pool;
    const isWhole = local.length === resourceSliceCount;
    // skip the pool: the driver is replacing these slices with a newer generation that is not for this node
    if (!isWhole && (this.#newest.get(id)?.[0]?.spec.pool.generation ?? 0) > generation) return undefined;
    const all = (this.#byPool.get(id) ?? []).filter(({ spec }) => spec.pool.generation === generation);
    const counterSets = all.flatMap(({ spec }) => spec.sharedCounters ?? []);
    const withDevices = (each: readonly ResourceSlice[]): ResourceSlice[] =>
      each.filter(({ spec }) => !spec.sharedCounters?.length).sort(byName);
    const offered = withDevices(local);
    const allSlices = withDevices(all);
    const stateOfWhole = isConsistent(offered, allSlices, counterSets) ? 'usable' : 'invalid';
    const state = isWhole || all.length === resourceSliceCount ? stateOfWhole : 'updating';
    const slices = state === 'usable' ? offered : [];
    return { id, state, slices, allSlices, counterSets: new Map(counterSets.map((set) => [set.name, set])) };
  }
}
