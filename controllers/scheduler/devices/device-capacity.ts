import { getOwn } from '../../../api/meta/clone.ts';
import { compareQuantities, isWhole, parseQuantity, type Quantity } from '../../../api/meta/quantity.ts';
import { addLists } from '../../../api/meta/quantity-list.ts';
import type {
  CapacityRequirements,
  CapacityRequestPolicyRange,
  Device,
  DeviceCapacity,
} from '../../../api/types/resource-v1.ts';
import type { Capacity } from './allocated-devices.ts';

const nanoPerMilli = 1_000_000n;
const nanoPerUnit = 1_000_000_000n;

/**
 * Rounds a request up to the next step of the range.
 * Throws if the step is below the precision: 1 if min, max, step and the request are all whole numbers, else 0.001.
 */
function roundedUp(asked: Quantity, range: CapacityRequestPolicyRange): Quantity {
  const min = parseQuantity(range.min ?? '0');
  if (compareQuantities(asked, min) < 0) return min;
  if (range.step === undefined) return asked;
  const step = parseQuantity(range.step);
  const unit = [min, step, parseQuantity(range.max ?? '0'), asked].every(isWhole) ? nanoPerUnit : nanoPerMilli;
  if (step.nano < unit) throw new Error("capacity request cannot be represented in the device's range arithmetic");
  const above = asked.nano - min.nano;
  const steps = (above + step.nano - 1n) / step.nano;
  return { nano: min.nano + steps * step.nano, format: step.format };
}

/**
 * Returns the capacity that a request consumes.
 * If it names no amount, it gets the policy's default or, without a default, the whole capacity.
 */
function taken(asked: string | undefined, { value, requestPolicy: policy }: DeviceCapacity): Quantity {
  if (asked === undefined) return parseQuantity(policy?.default ?? value);
  const amount = parseQuantity(asked);
  if (policy?.validRange?.min !== undefined) return roundedUp(amount, policy.validRange);
  const valid = policy?.validValues?.map(parseQuantity).find((each) => compareQuantities(amount, each) <= 0);
  return valid ?? amount;
}

function violates(amount: Quantity, { requestPolicy: policy }: DeviceCapacity): boolean {
  if (policy === undefined) return false;
  // a policy without a default is stored with `default: null`
  if (policy.default && compareQuantities(amount, parseQuantity(policy.default)) === 0) return false;
  const { validRange: range, validValues: values } = policy;
  if (range !== undefined) {
    if (range.max !== undefined && compareQuantities(amount, parseQuantity(range.max)) > 0) return true;
    if (range.step === undefined) return false;
    return (amount.nano - parseQuantity(range.min ?? '0').nano) % parseQuantity(range.step).nano !== 0n;
  }
  return (values?.length ?? 0) > 0 && !values!.some((each) => compareQuantities(amount, parseQuantity(each)) === 0);
}

/**
 * Returns the capacity that a request consumes on the device; undefined if too little is left after the `used` amounts.
 */
export function capacityFor(
  request: CapacityRequirements | undefined,
  device: Device,
  ...used: readonly (Capacity | undefined)[]
): Capacity | undefined {
  const offered = device.capacity ?? {};
  const asked = request?.requests ?? {};
  if (Object.keys(asked).some((name) => !Object.hasOwn(offered, name))) return undefined;
  const takes = new Map(
    Object.entries(offered).map(([name, capacity]) => [name, taken(getOwn(asked, name), capacity)]),
  );
  const negative = [...takes.values()].some(({ nano }) => nano < 0n);
  if (negative) throw new Error('capacity value is negative');
  let total: Capacity = takes;
  for (const each of used) if (each) total = addLists(total, each);
  const fits = Object.entries(offered).every(
    ([name, capacity]) =>
      !violates(takes.get(name)!, capacity) && compareQuantities(total.get(name)!, parseQuantity(capacity.value)) <= 0,
  );
  return fits ? takes : undefined;
}
