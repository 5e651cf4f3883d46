import { countersOf, usesOf } from '../../../api/devices/counters.ts';
import { namedAttribute } from '../../../api/kinds/resource/partition-attribute.ts';
import { summaryItemsMax } from '../../../api/kinds/resource/pool-status-validation.ts';
import { goQuote } from '../../../api/meta/go-text.ts';
import { compareQuantities, formatQuantity, subtractQuantities, type Quantity } from '../../../api/meta/quantity.ts';
import type { Device } from '../../../api/types/resource-v1.ts';
import type { PartitionTypeStatus } from '../../../api/types/resource-v1alpha3.ts';
import type { DevicePool } from './device-pool.ts';

type Counters = Map<string, Quantity>;

interface Partitions {
  readonly attribute: string;
  readonly type: string;
  readonly devices: Device[];
}

/** Deducts the counters that a device consumes. Returns false, and deducts nothing, if too little is left. */
function take(left: Counters, device: Device): boolean {
  const uses = usesOf(device);
  const fits = uses.every(([name, amount]) => {
    const available = left.get(name);
    return available !== undefined && compareQuantities(available, amount) >= 0;
  });
  if (fits) deduct(left, device);
  return fits;
}

function deduct(left: Counters, device: Device): void {
  for (const [name, amount] of usesOf(device)) {
    const available = left.get(name);
    if (available !== undefined) left.set(name, subtractQuantities(available, amount));
  }
}

const costOf = (device: Device): string =>
  usesOf(device)
    .map(([name, amount]) => `${name}=${formatQuantity(amount)}`)
    .sort()
    .join(',');

/** Groups devices by partition type. Returns an error if one has no type, or two of a type use different counters. */
function partitionsOf(
  { driver, name, slices }: DevicePool,
  attributeOf: (declared: string | undefined) => string | undefined,
): Map<string, Partitions> | string {
  const groups = new Map<string, Partitions>();
  for (const { spec } of slices) {
    const attribute = attributeOf(spec.partitionTypeAttribute);
    if (attribute === undefined) continue;
    for (const device of spec.devices ?? []) {
      if (!device.consumesCounters?.length) continue;
      const type = namedAttribute(driver, device, attribute)?.string;
      if (type === undefined) {
        const what = `device ${goQuote(device.name)} in pool ${driver}/${name}`;
        return `PartitionTypeMissing: ${what} does not carry partition type attribute ${goQuote(attribute)}`;
      }
      const key = JSON.stringify([attribute, type]);
      const known = groups.get(key);
      if (known === undefined) groups.set(key, { attribute, type, devices: [device] });
      else if (costOf(known.devices[0] as Device) === costOf(device)) known.devices.push(device);
      else {
        const what = `devices of partition type ${goQuote(type)} in pool ${driver}/${name}`;
        return `PartitionCostMismatch: ${what} consume different counters`;
      }
    }
  }
  return groups;
}

/**
 * Counts the partitions of each type, and how many of them can still be allocated, given the devices in use. Each
 * ResourceSlice names the device attribute that holds the partition type. If no slice names one, `fallback` is used.
 * Returns an error message if the partitions cannot be counted, and undefined for a pool without types.
 */
export function partitionSummary(
  pool: DevicePool,
  fallback: string | undefined,
): PartitionTypeStatus[] | string | undefined {
  const { driver, name, slices, inUse } = pool;
  const isDeclared = slices.some(({ spec }) => spec.partitionTypeAttribute);
  const attributeOf = (declared: string | undefined): string | undefined => (isDeclared ? declared : fallback);
  if (!slices.some(({ spec }) => spec.devices?.length && attributeOf(spec.partitionTypeAttribute))) return undefined;
  const sets = slices.flatMap(({ spec }) => spec.sharedCounters ?? []);
  if (sets.length === 0) {
    return `PartitionTypeMissing: pool ${driver}/${name} declares partitionTypeAttribute but publishes no sharedCounters`;
  }
  const groups = partitionsOf(pool, attributeOf);
  if (typeof groups === 'string') return groups;
  const left = countersOf(sets);
  const isUsed = (device: Device): boolean => inUse.has(device.name);
  for (const device of slices.flatMap(({ spec }) => spec.devices ?? []).filter(isUsed)) deduct(left, device);
  if (groups.size > summaryItemsMax) {
    const count = `${groups.size} partition types, exceeding the maximum of ${summaryItemsMax}`;
    return `PartitionSummaryOverCap: pool ${driver}/${name} has ${count}`;
  }
  return [...groups]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([, { attribute, type, devices }]) => {
      const own = new Map(left);
      const allocatable = devices.filter((device) => !isUsed(device) && take(own, device)).length;
      return { attribute, type, total: devices.length, allocatable };
    });
}
