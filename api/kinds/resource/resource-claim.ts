import { age, nameOf } from '../../columns/cell-text.ts';
import { semanticEqual } from '../../meta/deep-equal.ts';
import { forbidden, invalid, newErrors, required, tooLong, tooMany, type FieldError } from '../../meta/field-error.ts';
import { formatIp, isMapped, parseCidr } from '../../meta/ip.ts';
import { keepMetadata } from '../../meta/keep-metadata.ts';
import { byteLength, nameIsDnsSubdomain } from '../../meta/names.ts';
import { validateImmutable, validateObjectMeta } from '../../meta/object-meta.ts';
import type {
  AllocatedDeviceStatus,
  AllocationResult,
  DeviceSubRequest,
  ExactDeviceRequest,
  ResourceClaim,
  ResourceClaimConsumerReference,
} from '../../types/resource-v1.ts';
import { validateConditions } from '../../validation/conditions.ts';
import { csiDriverName } from '../../validation/csi-driver-name.ts';
import { dnsLabel, each, oneOf } from '../../validation/field-checks.ts';
import { validateNodeSelector } from '../../validation/scheduling.ts';
import { kind } from '../kind.ts';
import {
  listOf,
  poolName,
  requestNames,
  requestsMax,
  validateDeviceClaim,
  validateDeviceToleration,
  validateDriverData,
  validateOpaque,
  validateRequestRef,
  validateRequestRefs,
} from './device-claim-validation.ts';

const reservedForMax = 256;
const resultsMax = 32;
const conditionsMax = 8;
const ipsMax = 16;
const interfaceNameBytesMax = 256;
const hardwareAddressBytesMax = 128;
const uuid = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;

const validateClaim = ({ metadata, spec }: ResourceClaim): FieldError[] => [
  ...validateObjectMeta(metadata, true, nameIsDnsSubdomain),
  ...validateDeviceClaim(spec?.devices, 'spec.devices'),
];

const validateClaimUpdate = (claim: ResourceClaim, old: ResourceClaim): FieldError[] =>
  validateImmutable(claim.spec, old.spec, 'spec', null);

const validateConsumer = (consumer: ResourceClaimConsumerReference, path: string): FieldError[] =>
  (['resource', 'name', 'uid'] as const).flatMap((field) => (consumer[field] ? [] : [required(`${path}.${field}`)]));

function validateAllocation(allocation: AllocationResult, names: ReadonlySet<string>): FieldError[] {
  const path = 'status.allocation';
  const { devices, nodeSelector } = allocation;
  return [
    ...listOf(devices?.results, `${path}.devices.results`, resultsMax, (result, at) => [
      ...validateRequestRef(result.request ?? '', `${at}.request`, names),
      ...csiDriverName(`${at}.driver`, result.driver),
      ...poolName(`${at}.pool`, result.pool),
      ...dnsLabel(`${at}.device`, result.device ?? ''),
      ...(result.shareID === undefined || uuid.test(result.shareID)
        ? []
        : [invalid(`${at}.shareID`, result.shareID, 'must be a lowercase UUID in 8-4-4-4-12 format')]),
      ...each(result.tolerations, `${at}.tolerations`, validateDeviceToleration),
    ]),
    ...listOf(devices?.config, `${path}.devices.config`, 2 * requestsMax, ({ source, requests, opaque }, at) => [
      ...oneOf(`${at}.source`, source, ['FromClaim', 'FromClass']),
      ...validateRequestRefs(requests, `${at}.requests`, names),
      ...validateOpaque(opaque, `${at}.opaque`),
    ]),
    ...(nodeSelector ? validateNodeSelector(nodeSelector, `${path}.nodeSelector`) : []),
  ];
}

interface DeviceId {
  readonly driver?: string;
  readonly pool?: string;
  readonly device?: string;
  readonly shareID?: string;
}
const deviceId = ({ driver, pool, device, shareID }: DeviceId): string =>
  JSON.stringify([driver, pool, device, shareID]);

const allocatedIds = ({ status }: ResourceClaim): Set<string> =>
  new Set((status?.allocation?.devices?.results ?? []).map(deviceId));

/** Drops the status entries of devices that an update deallocates. */
function dropFreedDevices(claim: ResourceClaim, old: ResourceClaim): void {
  if (claim.status?.devices === undefined) return;
  const before = allocatedIds(old);
  const now = allocatedIds(claim);
  const kept = claim.status.devices.filter((device) => now.has(deviceId(device)) || !before.has(deviceId(device)));
  if (kept.length > 0) claim.status.devices = kept;
  else delete claim.status.devices;
}

/** Unlike a CIDR block, the address of an interface keeps the bits after its prefix. */
function validateInterfaceAddress(text: string, path: string): FieldError[] {
  const parsed = parseCidr(text);
  if (!parsed)
    return [invalid(path, text, 'must be a valid address in CIDR form, (e.g. 10.9.8.7/24 or 2001:db8::1/64)')];
  if (isMapped(parsed.ip)) return [invalid(path, text, 'must not have an IPv4-mapped IPv6 address')];
  const canonical = `${formatIp(parsed.ip)}/${parsed.bits}`;
  return canonical === text ? [] : [invalid(path, text, `must be in canonical form ("${canonical}")`)];
}

/** Validates what a driver reports about a device. */
function validateReport(report: Partial<AllocatedDeviceStatus>, path: string): FieldError[] {
  const { data, networkData } = report;
  const conditions = report.conditions ?? [];
  const limited = (field: 'interfaceName' | 'hardwareAddress', max: number): FieldError[] =>
    byteLength(networkData?.[field] ?? '') > max ? [tooLong(`${path}.networkData.${field}`, max)] : [];
  return [
    ...(conditions.length > conditionsMax ? [tooMany(`${path}.conditions`, conditions.length, conditionsMax)] : []),
    ...validateConditions(conditions, `${path}.conditions`),
    ...(data === undefined ? [] : validateDriverData(data, `${path}.data`)),
    ...limited('interfaceName', interfaceNameBytesMax),
    ...limited('hardwareAddress', hardwareAddressBytesMax),
    ...listOf(networkData?.ips, `${path}.networkData.ips`, ipsMax, validateInterfaceAddress, String),
  ];
}

function validateDevices(claim: ResourceClaim, old: ResourceClaim): FieldError[] {
  const allocated = allocatedIds(claim);
  const stored = new Map(old.status?.devices?.map((device) => [deviceId(device), device]));
  const check = (device: AllocatedDeviceStatus, at: string): FieldError[] => [
    // earlier releases stored reports without checking them
    ...newErrors(validateReport(device, at), validateReport(stored.get(deviceId(device)) ?? {}, at)),
    ...csiDriverName(`${at}.driver`, device.driver),
    ...poolName(`${at}.pool`, device.pool),
    ...dnsLabel(`${at}.device`, device.device ?? ''),
    ...(allocated.has(deviceId(device))
      ? []
      : [
          invalid(
            at,
            { driver: device.driver, pool: device.pool, device: device.device },
            'must be an allocated device in the claim',
          ),
        ]),
  ];
  return listOf(claim.status?.devices, 'status.devices', Infinity, check, deviceId);
}

function validateClaimStatus(claim: ResourceClaim, old: ResourceClaim): FieldError[] {
  const { reservedFor, allocation } = claim.status ?? {};
  const at = 'status.reservedFor';
  const errors = [
    ...listOf(reservedFor, at, reservedForMax, validateConsumer, ({ uid }) => uid),
    ...validateDevices(claim, old),
  ];
  if (reservedFor?.length && !allocation) {
    errors.push(forbidden(at, 'may not be specified when `allocated` is not set'));
  } else if (claim.metadata?.deletionTimestamp) {
    const known = old.status?.reservedFor ?? [];
    const added = reservedFor?.some((consumer) => !known.some((other) => semanticEqual(other, consumer)));
    const why = 'new entries may not be added while `deallocationRequested` or `deletionTimestamp` are set';
    if (added) errors.push(forbidden(at, why));
  }
  const before = old.status?.allocation;
  if (!allocation) return errors;
  if (!before) return [...errors, ...validateAllocation(allocation, requestNames(claim.spec?.devices))];
  if (semanticEqual(allocation, before)) return errors;
  return [...errors, invalid('status.allocation', null, 'field cannot be modified once set')];
}

/** `pending`, or the states that apply: `deleted,allocated,reserved` */
function claimState({ metadata, status }: ResourceClaim): string {
  const states = metadata?.deletionTimestamp ? ['deleted'] : [];
  if (status?.allocation) states.push('allocated', ...(status.reservedFor?.length ? ['reserved'] : []));
  else if (states.length === 0) states.push('pending');
  return states.join(',');
}

export function deviceRequestDefaults(
  request: Pick<ExactDeviceRequest | DeviceSubRequest, 'allocationMode' | 'count'>,
): void {
  request.allocationMode ||= 'ExactCount';
  if (request.allocationMode === 'ExactCount') request.count ||= 1;
}

export const resourceClaim = kind<ResourceClaim>({
  group: 'resource.k8s.io',
  version: 'v1',
  plural: 'resourceclaims',
  returnsDeleted: true,
  validate: validateClaim,
  validateUpdate: validateClaimUpdate,
  validateStatusUpdate: validateClaimStatus,
  partDefaults: { ExactDeviceRequest: deviceRequestDefaults, DeviceSubRequest: deviceRequestDefaults },
  prepareForCreate(object) {
    object.status = {};
  },
  prepareForStatusUpdate(claim, old) {
    keepMetadata(claim, old);
    dropFreedDevices(claim, old);
  },
  resetFields: { status: ['metadata', 'spec'] },
  columns: {
    cells: (object, nowMs) => [nameOf(object), claimState(object), age(object, nowMs)],
    texts: {
      State: 'A summary of the current state (allocated, pending, reserved, etc.).',
    },
  },
});
