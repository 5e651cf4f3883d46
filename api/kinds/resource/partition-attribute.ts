/** Validates the attribute that gives the type of a device's partition, such as `gpu.example.com/profile`. */
import { getOwn } from '../../meta/clone.ts';
import { invalid, required, tooLong, type FieldError } from '../../meta/field-error.ts';
import { byteLength, isDns1123Subdomain, regexMessage } from '../../meta/names.ts';
import type { Device, DeviceAttribute, ResourceSliceSpec } from '../../types/resource-v1.ts';
import { each } from '../../validation/field-checks.ts';

const identifier = '[A-Za-z_][A-Za-z0-9_]*';
const domainBytesMax = 63;
const idBytesMax = 32;

/**
 * Finds a device's attribute by its full name. If the name's domain is the driver's name, the device may list the
 * attribute without the domain.
 */
export const namedAttribute = (driver: string, { attributes }: Device, name: string): DeviceAttribute | undefined =>
  getOwn(attributes, name) ??
  (name.startsWith(`${driver}/`) ? getOwn(attributes, name.slice(driver.length + 1)) : undefined);

export function validateIdentifier(id: string, path: string): FieldError[] {
  if (new RegExp(`^${identifier}$`).test(id)) return [];
  const what =
    "a valid C identifier must start with alphabetic character or '_', followed by a string of alphanumeric characters or '_'";
  return [invalid(path, id, regexMessage(what, identifier, 'my_name', 'MY_NAME', 'MyName'))];
}

export function validateFullName(name: string, path: string): FieldError[] {
  const parts = name.split('/');
  // kube-apiserver accepts names with more than one slash
  if (parts.length > 2) return [];
  const id = parts.pop() ?? '';
  const [domain] = parts;
  const ofId = byteLength(id) > idBytesMax ? [tooLong(path, idBytesMax)] : validateIdentifier(id, path);
  if (domain === undefined) {
    return [...ofId, invalid(path, name, 'a fully qualified name must be a domain and a name separated by a slash')];
  }
  const ofDomain = [
    ...(byteLength(domain) > domainBytesMax ? [tooLong(path, domainBytesMax)] : []),
    ...isDns1123Subdomain(domain).map((why) => invalid(path, domain, `prefix: ${why}`)),
  ];
  return [
    ...(domain === '' ? [invalid(path, '', 'prefix must not be empty')] : ofDomain),
    ...(id === '' ? [invalid(path, '', 'name must not be empty')] : ofId),
  ];
}

const isPartition = ({ consumesCounters }: Device): boolean => (consumesCounters?.length ?? 0) > 0;

/** Each device that consumes counters must have the attribute that `partitionTypeAttribute` names. */
export function validatePartitionAttribute(spec: ResourceSliceSpec): FieldError[] {
  const { driver, devices, partitionTypeAttribute: name } = spec;
  if (name === undefined) return [];
  const path = 'spec.partitionTypeAttribute';
  const malformed = validateFullName(name, path);
  if (devices?.some(isPartition) !== true) {
    const why = 'may only be set on a slice which declares devices that consume counters';
    return [invalid(path, name, why), ...malformed];
  }
  if (malformed.length > 0) return malformed;
  const missing = 'device consumes counters and `partitionTypeAttribute` names this attribute, so it must be set';
  const noText = 'must be a string value because `partitionTypeAttribute` names this attribute';
  return each(devices, 'spec.devices', (device, at) => {
    if (!isPartition(device)) return [];
    const attribute = namedAttribute(driver, device, name);
    const where = `${at}.attributes[${name}]`;
    if (attribute === undefined) return [required(where, missing)];
    return attribute.string === undefined ? [invalid(where, attribute, noText)] : [];
  });
}
