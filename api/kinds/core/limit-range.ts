import { getOwn, setOwn } from '../../meta/clone.ts';
import { forbidden, invalid, required, type FieldError } from '../../meta/field-error.ts';
import { nameIsDnsSubdomain } from '../../meta/names.ts';
import { validateObjectMeta } from '../../meta/object-meta.ts';
import { compareQuantities, millisOf, parseQuantity, quantityOf, unitsOf } from '../../meta/quantity.ts';
import type { LimitRange, LimitRangeItem } from '../../types/core-v1.ts';
import { each, qualifiedName, unique } from '../../validation/field-checks.ts';
import { mayOvercommit, validateContainerResourceName, validateResourceName } from '../../validation/resource-names.ts';
import { kind } from '../kind.ts';

const types = new Set(['Pod', 'Container', 'PersistentVolumeClaim']);
/** a quantity above this overflows an int64 when it is converted to milli-units */
const milliMax = 9_223_372_036_854_775n;

type List = 'max' | 'min' | 'default' | 'defaultRequest' | 'maxLimitRequestRatio';

function validateType(type: string, path: string): FieldError[] {
  const errors = qualifiedName(path, type);
  if (errors.length > 0 || type.includes('/') || types.has(type)) return errors;
  return [invalid(path, type, 'must be a standard limit type or fully qualified')];
}

function validateNames(limit: LimitRangeItem, list: List, path: string): FieldError[] {
  const ofContainers = limit.type === 'Pod' || limit.type === 'Container';
  const check = ofContainers ? validateContainerResourceName : validateResourceName;
  return Object.keys(limit[list] ?? {}).flatMap((name) => check(name, `${path}.${list}[${name}]`));
}

const isMore = (a: string | undefined, b: string | undefined): boolean =>
  a !== undefined && b !== undefined && compareQuantities(parseQuantity(a), parseQuantity(b)) > 0;

function validateRatio(name: string, limit: LimitRangeItem, path: string): FieldError[] {
  const text = getOwn(limit.maxLimitRequestRatio, name);
  if (text === undefined) return [];
  const at = `${path}.maxLimitRequestRatio[${name}]`;
  const ratio = parseQuantity(text);
  const errors: FieldError[] = [];
  if (compareQuantities(ratio, quantityOf(1n)) < 0) errors.push(invalid(at, text, `ratio ${text} is less than 1`));
  const min = getOwn(limit.min, name);
  const max = getOwn(limit.max, name);
  if (min === undefined || max === undefined) return errors;
  const low = parseQuantity(min);
  const high = parseQuantity(max);
  const fits = [ratio, low, high].every((quantity) => unitsOf(quantity) < milliMax);
  const asked = fits ? Number(millisOf(ratio)) / 1000 : Number(unitsOf(ratio));
  const ratioMax = fits ? Number(millisOf(high)) / Number(millisOf(low)) : Number(unitsOf(high)) / Number(unitsOf(low));
  if (asked > ratioMax) {
    errors.push(invalid(at, text, `ratio ${text} is greater than max/min = ${ratioMax.toFixed(6)}`));
  }
  return errors;
}

/** Checks that the min, max and default values of one resource are consistent. */
function validateOrder(name: string, limit: LimitRangeItem, path: string): FieldError[] {
  const ofPod = limit.type === 'Pod';
  const min = getOwn(limit.min, name);
  const max = getOwn(limit.max, name);
  const defaultLimit = ofPod ? undefined : getOwn(limit.default, name);
  const request = ofPod ? undefined : getOwn(limit.defaultRequest, name);
  const errors: FieldError[] = [];
  const refuse = (list: List, value: string | undefined, why: string): void =>
    void errors.push(invalid(`${path}.${list}[${name}]`, value, why));
  if (isMore(min, max)) refuse('min', min, `min value ${min} is greater than max value ${max}`);
  if (isMore(min, request)) {
    refuse('defaultRequest', request, `min value ${min} is greater than default request value ${request}`);
  }
  if (isMore(request, max)) {
    refuse('defaultRequest', request, `default request value ${request} is greater than max value ${max}`);
  }
  if (isMore(request, defaultLimit)) {
    refuse(
      'defaultRequest',
      request,
      `default request value ${request} is greater than default limit value ${defaultLimit}`,
    );
  }
  if (isMore(min, defaultLimit))
    refuse('default', min, `min value ${min} is greater than default value ${defaultLimit}`);
  if (isMore(defaultLimit, max))
    refuse('default', max, `default value ${defaultLimit} is greater than max value ${max}`);
  errors.push(...validateRatio(name, limit, path));
  if (!mayOvercommit(name) && (isMore(defaultLimit, request) || isMore(request, defaultLimit))) {
    const why = `default value ${defaultLimit} must equal to defaultRequest value ${request} in ${name}`;
    refuse('defaultRequest', request, why);
  }
  return errors;
}

function validateItem(limit: LimitRangeItem, path: string): FieldError[] {
  const errors = [...validateNames(limit, 'max', path), ...validateNames(limit, 'min', path)];
  const lists: List[] = ['max', 'min', 'maxLimitRequestRatio'];
  for (const list of ['default', 'defaultRequest'] as const) {
    if (limit.type !== 'Pod') {
      lists.push(list);
      errors.push(...validateNames(limit, list, path));
    } else if (Object.keys(limit[list] ?? {}).length > 0) {
      errors.push(forbidden(`${path}.${list}`, "may not be specified when `type` is 'Pod'"));
    }
  }
  const bounded = limit.min?.['storage'] !== undefined || limit.max?.['storage'] !== undefined;
  if (limit.type === 'PersistentVolumeClaim' && !bounded) {
    const why = 'either minimum or maximum storage value is required, but neither was provided';
    errors.push(required(`${path}.limits`, why));
  }
  errors.push(...validateNames(limit, 'maxLimitRequestRatio', path));
  const names = new Set(lists.flatMap((list) => Object.keys(limit[list] ?? {})));
  return [...errors, ...[...names].flatMap((name) => validateOrder(name, limit, path))];
}

/** Validates both creates and updates. */
function validateLimitRange(range: LimitRange): FieldError[] {
  const seen = new Set<string>();
  return [
    ...validateObjectMeta(range.metadata, true, nameIsDnsSubdomain),
    ...each(range.spec?.limits, 'spec.limits', (limit, at) => [
      ...validateType(limit.type ?? '', `${at}.type`),
      ...unique(seen, `${at}.type`, limit.type),
      ...validateItem(limit, at),
    ]),
  ];
}

type Quantities = Record<string, string>;

function fillIn(to: Quantities, from: Quantities | undefined): void {
  for (const [name, value] of Object.entries(from ?? {})) if (!Object.hasOwn(to, name)) setOwn(to, name, value);
}

/** For containers: `default` falls back to `max`, and `defaultRequest` falls back to `default`, then to `min`. */
function limitRangeItemDefaults(limit: LimitRangeItem): void {
  if (limit.type !== 'Container') return;
  const defaultLimit: Quantities = { ...limit.default };
  fillIn(defaultLimit, limit.max);
  const request: Quantities = { ...limit.defaultRequest };
  fillIn(request, defaultLimit);
  fillIn(request, limit.min);
  if (Object.keys(defaultLimit).length > 0) limit.default = defaultLimit;
  if (Object.keys(request).length > 0) limit.defaultRequest = request;
}

export const limitRange = kind<LimitRange>({
  group: '',
  version: 'v1',
  plural: 'limitranges',
  createOnUpdate: true,
  validate: validateLimitRange,
  validateUpdate: validateLimitRange,
  partDefaults: { LimitRangeItem: limitRangeItemDefaults },
  /** LimitRange is the only kind that may be created without a name. Its UID then becomes the name. */
  prepareForCreate(object) {
    const { name, generateName } = object.metadata ?? {};
    if (!name && !generateName) object.metadata = { ...object.metadata, name: object.metadata?.uid };
  },
});
