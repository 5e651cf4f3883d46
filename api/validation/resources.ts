/** Validates resource requests and limits. */
import { forbidden, invalid, notSupported, required, type FieldError } from '../meta/field-error.ts';
import { compareQuantities, isWhole, parseQuantity, QuantityError, unitsOf } from '../meta/quantity.ts';
import { isPodLevelResource } from '../pods/pod-quantities.ts';
import type { ResourceRequirements } from '../types/core-v1.ts';
import { isCounted, isHugePages, mayOvercommit, validateContainerResourceName } from './resource-names.ts';

export function validateQuantityValue(name: string, text: string, path: string): FieldError[] {
  const quantity = parseQuantity(text);
  const errors = quantity.nano < 0n ? [invalid(path, text, 'must be greater than or equal to 0')] : [];
  if (isCounted(name) && !isWhole(quantity)) errors.push(invalid(path, text, 'must be an integer'));
  return errors;
}

/** Huge pages are allocated whole, so the amount must be a multiple of the page size in the resource's name. */
function validateWholePages(name: string, text: string, path: string): FieldError[] {
  if (!isHugePages(name)) return [];
  try {
    const size = parseQuantity(name.slice('hugepages-'.length));
    if (size.nano > 0n && isWhole(size) && unitsOf(parseQuantity(text)) % unitsOf(size) === 0n) return [];
  } catch (error) {
    if (!(error instanceof QuantityError)) throw error;
  }
  return [invalid(path, text, `${text} is not positive integer multiple of ${name}`)];
}

const podLevelResources = ['cpu', 'hugepages-', 'memory'];

/** `podLevel` is true for the pod's own `spec.resources`, which may list only cpu, memory and huge pages. */
export function validateResources(
  resources: ResourceRequirements | undefined,
  path: string,
  podLevel = false,
): FieldError[] {
  const limits = resources?.limits ?? {};
  const requests = resources?.requests ?? {};
  const checkName = (name: string, at: string): FieldError[] => {
    if (!podLevel) return validateContainerResourceName(name, at);
    return isPodLevelResource(name) ? [] : [notSupported(at, name, podLevelResources)];
  };
  const errors: FieldError[] = [];
  for (const [name, limit] of Object.entries(limits)) {
    const at = `${path}.limits[${name}]`;
    errors.push(
      ...checkName(name, at),
      ...validateQuantityValue(name, limit, at),
      ...validateWholePages(name, limit, at),
    );
  }
  for (const [name, request] of Object.entries(requests)) {
    const at = `${path}.requests[${name}]`;
    errors.push(...checkName(name, at), ...validateQuantityValue(name, request, at));
    errors.push(...validateAgainstLimit(name, request, Object.hasOwn(limits, name) ? limits[name] : undefined, path));
    errors.push(...validateWholePages(name, request, at));
  }
  const names = [...Object.keys(limits), ...Object.keys(requests)];
  if (names.some(isHugePages) && !names.includes('cpu') && !names.includes('memory')) {
    errors.push(forbidden(path, 'HugePages require cpu or memory'));
  }
  return errors;
}

function validateAgainstLimit(name: string, request: string, limit: string | undefined, path: string): FieldError[] {
  if (limit === undefined) {
    return mayOvercommit(name)
      ? []
      : [required(`${path}.limits`, 'Limit must be set for non overcommitable resources')];
  }
  const compared = compareQuantities(parseQuantity(request), parseQuantity(limit));
  const at = `${path}.requests`;
  if (compared !== 0 && !mayOvercommit(name))
    return [invalid(at, request, `must be equal to ${name} limit of ${limit}`)];
  return compared > 0 ? [invalid(at, request, `must be less than or equal to ${name} limit of ${limit}`)] : [];
}
