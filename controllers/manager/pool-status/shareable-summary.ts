import { formatQuantity, parseQuantity, zeroQuantity } from '../../../api/meta/quantity.ts';
import { addLists, subtractLists, type QuantityList } from '../../../api/meta/quantity-list.ts';
import { summaryItemsMax } from '../../../api/kinds/resource/pool-status-validation.ts';
import type { Device } from '../../../api/types/resource-v1.ts';
import type { ShareableSummaryStatus } from '../../../api/types/resource-v1alpha3.ts';
import type { DevicePool } from './device-pool.ts';

const capacityOf = ({ capacity = {} }: Device): QuantityList =>
  new Map(Object.entries(capacity).map(([name, { value }]) => [name, parseQuantity(value)]));

/**
 * Adds up the capacity of the devices that several claims can share.
 * Returns an error message if the devices have too many capacity keys, and undefined if the pool has no such devices.
 */
export function shareableSummary({
  driver,
  name,
  slices,
  inUse,
  consumed,
}: DevicePool): ShareableSummaryStatus | string | undefined {
  const devices = slices.flatMap(({ spec }) => spec.devices ?? []).filter((device) => device.allowMultipleAllocations);
  if (devices.length === 0) return undefined;
  const totals = devices.map(capacityOf).reduce(addLists, new Map());
  if (totals.size > summaryItemsMax) {
    const count = `${totals.size} shareable capacity keys, exceeding the maximum of ${summaryItemsMax}`;
    return `ShareableSummaryOverCap: pool ${driver}/${name} has ${count}`;
  }
  const used = devices.filter((device) => inUse.has(device.name)).length;
  const available = subtractLists(totals, consumed);
  const capacity = [...totals.keys()].sort().map((key) => ({
    name: key,
    total: formatQuantity(totals.get(key) ?? zeroQuantity),
    consumed: formatQuantity(consumed.get(key) ?? zeroQuantity),
    available: formatQuantity(available.get(key) ?? zeroQuantity),
  }));
  return {
    fullyAvailableDevices: devices.length - used,
    partiallyAvailableDevices: used,
    ...(capacity.length > 0 && { capacity }),
  };
}
