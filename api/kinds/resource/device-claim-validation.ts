/** Validation shared by ResourceClaims, ResourceClaimTemplates and DeviceClasses. */
import { compileSelector } from '../../cel/device-selector.ts';
import { isObject } from '../../../base/json-object.ts';
import { invalid, notSupported, required, tooLong, tooMany, type FieldError } from '../../meta/field-error.ts';
import { byteLength, isLabelValue } from '../../meta/names.ts';
import type {
  DeviceClaim,
  DeviceConstraint,
  DeviceRequest,
  DeviceSelector,
  DeviceSubRequest,
  DeviceToleration,
  ExactDeviceRequest,
  OpaqueDeviceConfiguration,
} from '../../types/resource-v1.ts';
import { csiDriverName } from '../../validation/csi-driver-name.ts';
import {
  dnsLabel,
  dnsSubdomain,
  each,
  named,
  oneOf,
  qualifiedName,
  requiredSubdomain,
  unique,
} from '../../validation/field-checks.ts';
import { validateFullName } from './partition-attribute.ts';

export const requestsMax = 32;
const selectorsMax = 32;
const firstAvailableMax = 8;
const expressionBytesMax = 10 * 1024;
const driverDataBytesMax = 10 * 1024;

const effects = ['NoExecute', 'NoSchedule', 'None'];
const notARequest =
  "must be the name of a request in the claim or the name of a request and a subrequest separated by '/'";

/** Validates a list: reports too many items, invalid items and duplicates. */
export function listOf<T>(
  items: readonly T[] | undefined,
  path: string,
  max: number,
  check: (item: T, at: string) => FieldError[],
  keyOf?: (item: T) => unknown,
): FieldError[] {
  const count = items?.length ?? 0;
  if (count > max) return [tooMany(path, count, max)];
  const errors = each(items, path, check);
  if (keyOf === undefined) return errors;
  const seen = new Set<string>();
  const again = each(items, path, (item, at) => {
    const key = keyOf(item);
    return unique(seen, at, JSON.stringify(key), key);
  });
  return [...errors, ...again];
}

function validateSelector({ cel }: DeviceSelector, path: string): FieldError[] {
  if (!cel) return [required(`${path}.cel`)];
  const at = `${path}.cel.expression`;
  if (byteLength(cel.expression) > expressionBytesMax) return [tooLong(at, expressionBytesMax)];
  const compiled = compileSelector(cel.expression);
  return typeof compiled === 'string' ? [invalid(at, cel.expression, compiled)] : [];
}

export const validateSelectors = (selectors: DeviceSelector[] | undefined, path: string): FieldError[] =>
  listOf(selectors, path, selectorsMax, validateSelector);

export function validateDeviceToleration(toleration: DeviceToleration, path: string): FieldError[] {
  const { key, operator = '', value = '', effect } = toleration;
  const errors = key ? qualifiedName(`${path}.key`, key) : [];
  errors.push(...oneOf(`${path}.operator`, operator, ['Equal', 'Exists']));
  if (operator === 'Exists' && value !== '') {
    errors.push(invalid(`${path}.value`, value, 'must be empty for operator `Exists`'));
  } else if (operator === 'Equal') errors.push(...named(`${path}.value`, value, isLabelValue(value)));
  if (effect && !effects.includes(effect)) errors.push(notSupported(`${path}.effect`, effect, effects));
  return errors;
}

/** Validates the fields that a request and its subrequests share. */
function validateWanted(request: ExactDeviceRequest | DeviceSubRequest, path: string): FieldError[] {
  const { allocationMode: mode = '', count = 0 } = request;
  const errors = [
    ...requiredSubdomain(`${path}.deviceClassName`, request.deviceClassName),
    ...validateSelectors(request.selectors, `${path}.selectors`),
  ];
  if (mode === 'All') {
    const why = `must not be specified when allocationMode is '${mode}'`;
    if (count !== 0) errors.push(invalid(`${path}.count`, count, why));
  } else if (mode === 'ExactCount') {
    if (count <= 0) errors.push(invalid(`${path}.count`, count, 'must be greater than zero'));
  } else errors.push(notSupported(`${path}.allocationMode`, mode, ['All', 'ExactCount']));
  return [...errors, ...each(request.tolerations, `${path}.tolerations`, validateDeviceToleration)];
}

function validateRequest(request: DeviceRequest, path: string): FieldError[] {
  const { name, exactly, firstAvailable } = request;
  const errors = dnsLabel(`${path}.name`, name ?? '');
  const one = 'exactly one of `exactly` or `firstAvailable` is required';
  if (exactly && firstAvailable?.length) {
    return [...errors, invalid(path, null, `${one}, but multiple fields are set`)];
  }
  if (exactly) return [...errors, ...validateWanted(exactly, `${path}.exactly`)];
  if (!firstAvailable?.length) return [...errors, required(path, one)];
  const check = (sub: DeviceSubRequest, at: string): FieldError[] => [
    ...dnsLabel(`${at}.name`, sub.name ?? ''),
    ...validateWanted(sub, at),
  ];
  return [...errors, ...listOf(firstAvailable, `${path}.firstAvailable`, firstAvailableMax, check, ({ name: n }) => n)];
}

/** Returns all names of the form `request` and `request/subrequest`. */
export function requestNames(claim: DeviceClaim | undefined): ReadonlySet<string> {
  const requests = claim?.requests ?? [];
  return new Set(
    requests.flatMap(({ name, firstAvailable }) => [
      name,
      ...(firstAvailable ?? []).map((sub) => `${name}/${sub.name}`),
    ]),
  );
}

export function validateRequestRef(name: string, path: string, names: ReadonlySet<string>): FieldError[] {
  const parts = name.split('/');
  if (parts.length > 2) return [invalid(path, name, notARequest)];
  const errors = parts.flatMap((part) => dnsLabel(path, part));
  return names.has(name) ? errors : [...errors, invalid(path, name, notARequest)];
}

export const validateRequestRefs = (
  refs: readonly string[] | undefined,
  path: string,
  names: ReadonlySet<string>,
): FieldError[] =>
  listOf(
    refs,
    path,
    requestsMax,
    (name, at) => validateRequestRef(name, at, names),
    (name) => name,
  );

function validateConstraint(constraint: DeviceConstraint, path: string, names: ReadonlySet<string>): FieldError[] {
  const errors = validateRequestRefs(constraint.requests, `${path}.requests`, names);
  const found = (['matchAttribute', 'distinctAttribute'] as const).filter((key) => constraint[key] !== undefined);
  errors.push(...found.flatMap((key) => validateFullName(constraint[key] ?? '', `${path}.${key}`)));
  if (found.length > 0) return errors;
  // Kubernetes uses this text although neither field is set
  const why = 'exactly one of "matchAttribute" or "distinctAttribute" is required, but multiple fields are set';
  return [...errors, required(path, why)];
}

/** Validates a driver's own data, which may be any JSON object of limited size. */
export function validateDriverData(data: unknown, path: string): FieldError[] {
  if (data === undefined || data === null) return [required(path)];
  if (byteLength(JSON.stringify(data)) > driverDataBytesMax) return [tooLong(path, driverDataBytesMax)];
  return isObject(data) ? [] : [invalid(path, '<value omitted>', 'must be a valid JSON object')];
}

export function validateOpaque(opaque: OpaqueDeviceConfiguration | undefined, path: string): FieldError[] {
  if (!opaque) return [required(path)];
  return [
    ...csiDriverName(`${path}.driver`, opaque.driver),
    ...validateDriverData(opaque.parameters, `${path}.parameters`),
  ];
}

export function validateDeviceClaim(claim: DeviceClaim | undefined, path: string): FieldError[] {
  const names = requestNames(claim);
  return [
    ...listOf(claim?.requests, `${path}.requests`, requestsMax, validateRequest, ({ name }) => name),
    ...listOf(claim?.constraints, `${path}.constraints`, requestsMax, (constraint, at) =>
      validateConstraint(constraint, at, names),
    ),
    ...listOf(claim?.config, `${path}.config`, requestsMax, ({ requests, opaque }, at) => [
      ...validateRequestRefs(requests, `${at}.requests`, names),
      ...validateOpaque(opaque, `${at}.opaque`),
    ]),
  ];
}

export function poolName(path: string, name: string | undefined): FieldError[] {
  if (!name) return [required(path)];
  const errors = byteLength(name) > 253 ? [tooLong(path, 253)] : [];
  return [...errors, ...name.split('/').flatMap((part) => dnsSubdomain(path, part))];
}
