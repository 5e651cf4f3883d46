import { memoized } from '../../../base/memoized.ts';
import { deviceSelector, type DeviceSelects } from '../../../api/cel/device-selector.ts';
import type { Node } from '../../../api/types/core-v1.ts';
import type {
  DeviceClass,
  DeviceRequest,
  DeviceSelector,
  DeviceSubRequest,
  ExactDeviceRequest,
  ResourceClaim,
} from '../../../api/types/resource-v1.ts';
import { messageOf } from '../../../client/api-errors.ts';
import { keyOf } from '../../../client/types.ts';
import { capacityFor } from './device-capacity.ts';
import { deviceIdOf, isDeviceAt, type DevicePool, type OfferedDevice } from './device-pools.ts';

/** The maximum number of devices per claim. */
export const devicesPerClaimMax = 32;

/** One way to fulfil a request of a claim. */
export interface RequestAlternative {
  /** the request's name (`gpu`), or the full name of a subrequest in `firstAvailable` (`gpu/large`) */
  readonly name: string;
  /** identifies the request in messages */
  readonly place: string;
  /** the names by which constraints may refer to it */
  readonly names: readonly string[];
  readonly spec: ExactDeviceRequest & DeviceSubRequest;
  readonly deviceClass: DeviceClass;
  readonly count: number;
  readonly isForAll: boolean;
  /** the devices to try, in order; in allocation mode `All`, the devices that are required */
  readonly candidates: readonly OfferedDevice[];
  selects(device: OfferedDevice): boolean;
}

export type DeviceClassLookup = (name: string) => DeviceClass | undefined;

const selectorsMax = 100;
const compiled = memoized(selectorsMax, deviceSelector);

function selectorOf({ cel }: DeviceSelector): DeviceSelects {
  if (cel === undefined) throw new Error('CEL expression empty (unsupported selector type?)');
  return compiled(cel.expression);
}

/** True if all selectors match the device. If one cannot be evaluated, throws an error that names `owner`. */
function matches(
  owner: string,
  own: readonly DeviceSelector[] | undefined,
  { id, slice, device }: OfferedDevice,
): boolean {
  return (own ?? []).every((selector, i) => {
    try {
      return selectorOf(selector)(slice.spec.driver, device);
    } catch (error) {
      throw new Error(`${owner}: selector #${i} on device ${id}: ${messageOf(error)}`, { cause: error });
    }
  });
}

export const devicesOf = (pools: readonly DevicePool[]): OfferedDevice[] =>
  pools.flatMap((pool) =>
    pool.slices.flatMap((slice) =>
      (slice.spec.devices ?? []).map((device) => ({ id: deviceIdOf(slice, device), device, slice, pool })),
    ),
  );

export interface AlternativeContext {
  readonly node: Node;
  readonly pools: readonly DevicePool[];
  readonly devices: readonly OfferedDevice[];
  readonly classNamed: DeviceClassLookup;
}

function wishOf(
  claim: ResourceClaim,
  spec: RequestAlternative['spec'],
  names: readonly string[],
  { node, pools, devices, classNamed }: AlternativeContext,
): RequestAlternative {
  const name = names.at(-1) ?? '';
  const place = `claim ${keyOf(claim)}, request ${spec.name}`;
  const deviceClass = classNamed(spec.deviceClassName);
  if (deviceClass === undefined) throw new Error(`${place}: could not retrieve device class ${spec.deviceClassName}`);
  const known = new Map<string, boolean>();
  const selects = (device: OfferedDevice): boolean =>
    known.getOrInsertComputed(
      device.id,
      () =>
        matches(`class ${spec.deviceClassName}`, deviceClass.spec?.selectors, device) &&
        matches(`claim ${keyOf(claim)}`, spec.selectors, device) &&
        isDeviceAt(device.slice, device.device, node),
    );
  const common = { name, names, place, spec, deviceClass, selects };
  if (spec.allocationMode !== 'All') return { ...common, isForAll: false, count: spec.count ?? 1, candidates: devices };
  const unready = pools.find(({ state }) => state !== 'usable');
  if (unready) {
    const state = unready.state === 'updating' ? 'being updated' : 'invalid';
    throw new Error(`${place}: asks for all devices, but resource pool ${unready.id} is currently ${state}`);
  }
  const candidates = devices.filter((each) => selects(each) && capacityFor(spec.capacity, each.device) !== undefined);
  return { ...common, isForAll: true, count: candidates.length, candidates };
}

/** Returns the ways to fulfil a request, the preferred one first. */
export function alternativesOf(
  claim: ResourceClaim,
  request: DeviceRequest,
  context: AlternativeContext,
): RequestAlternative[] {
  const { name, exactly, firstAvailable = [] } = request;
  if (exactly) return [wishOf(claim, { ...exactly, name }, [name], context)];
  return firstAvailable.map((each) => wishOf(claim, each, [name, `${name}/${each.name}`], context));
}
