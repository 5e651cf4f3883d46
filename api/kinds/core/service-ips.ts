import { invalid, required, type FieldError } from '../../meta/field-error.ts';
import { ipFamily, validateIp } from '../../meta/ip.ts';
import type { ServiceSpec } from '../../types/core-v1.ts';
import { oneOfIfSet, unique } from '../../validation/field-checks.ts';

const ips = 'spec.clusterIPs';
const families = ['IPv4', 'IPv6'];
export const isHeadless = (spec: ServiceSpec): boolean =>
  spec.clusterIPs?.length === 1 && spec.clusterIPs[0] === 'None';

function validateShape(spec: ServiceSpec): FieldError[] {
  const list = spec.clusterIPs ?? [];
  const errors: FieldError[] = [];
  if (spec.clusterIP) {
    if (list.length === 0) errors.push(required(ips));
    else if (list[0] !== spec.clusterIP) {
      errors.push(invalid(ips, list, 'first value must match `clusterIP`'));
    }
  } else if (list.length > 0) {
    errors.push(invalid(ips, list, 'must be empty when `clusterIP` is not specified'));
  }
  const seen = new Set<string>();
  for (const [i, family] of (spec.ipFamilies ?? []).entries()) {
    const at = `spec.ipFamilies[${i}]`;
    errors.push(...oneOfIfSet(at, family, families), ...unique(seen, at, family));
  }
  const supported = ['PreferDualStack', 'RequireDualStack', 'SingleStack'];
  return [...errors, ...oneOfIfSet('spec.ipFamilyPolicy', spec.ipFamilyPolicy, supported)];
}

export function validateClusterIps(spec: ServiceSpec, old: ServiceSpec | undefined): FieldError[] {
  if (spec.type === 'ExternalName') return [];
  const list = spec.clusterIPs ?? [];
  const errors = validateShape(spec);
  const known = new Set(old?.clusterIPs);
  const wrong: FieldError[] = [];
  for (const [i, ip] of list.entries()) {
    if (i === 0 && ip === 'None') {
      if (list.length > 1) wrong.push(invalid(ips, list, "'None' must be the first and only value"));
    } else wrong.push(...validateIp(ip, `${ips}[${i}]`, known));
  }
  errors.push(...wrong);
  if (list.length > 2) errors.push(invalid(ips, list, 'may only hold up to 2 values'));
  if (wrong.length > 0) return errors;
  if (list.length === 2 && ipFamily(list[0] as string) === ipFamily(list[1] as string)) {
    errors.push(invalid(ips, list, 'may specify no more than one IP for each IP family'));
  }
  if (isHeadless(spec)) return errors;
  for (const [i, ip] of list.entries()) {
    const family = spec.ipFamilies?.[i];
    if (family === undefined || !families.includes(family) || ipFamily(ip) === family) continue;
    errors.push(invalid(`${ips}[${i}]`, ip, `expected an ${family} value as indicated by \`ipFamilies[${i}]\``));
  }
  return errors;
}

/** The first entry is immutable. An update may add a second one, or remove it if `ipFamilyPolicy` is `SingleStack`. */
function validateListUpdate(
  now: readonly string[],
  old: readonly string[],
  spec: ServiceSpec,
  key: 'clusterIPs' | 'ipFamilies',
): FieldError[] {
  const what = key === 'clusterIPs' ? 'clusterIP' : 'ipFamily';
  const changed = (i: number): FieldError => invalid(`spec.${key}[${i}]`, now, 'may not change once set');
  if (now.length === old.length) {
    return old.flatMap((value, i) => (value === now[i] ? [] : [changed(key === 'clusterIPs' ? i : 0)]));
  }
  const errors: FieldError[] = [];
  if (now.length === 0) {
    errors.push(invalid(`spec.${key}[0]`, undefined, `primary ${what} can not be unset`));
  } else if (old.length > 0 && now[0] !== old[0]) errors.push(changed(0));
  if (now.length < old.length && now.length === 1 && spec.ipFamilyPolicy !== 'SingleStack') {
    const why = `must be set to 'SingleStack' when releasing the secondary ${what}`;
    errors.push(invalid('spec.ipFamilyPolicy', spec.ipFamilyPolicy ?? null, why));
  }
  return errors;
}

export function validateClusterIpsUpdate(spec: ServiceSpec, old: ServiceSpec): FieldError[] {
  if (spec.type === 'ExternalName' || old.type === 'ExternalName') return [];
  const now = isHeadless(spec);
  const before = isHeadless(old);
  const errors =
    now && before ? [] : validateListUpdate(spec.clusterIPs ?? [], old.clusterIPs ?? [], spec, 'clusterIPs');
  if (now || before) return errors;
  return [...errors, ...validateListUpdate(spec.ipFamilies ?? [], old.ipFamilies ?? [], spec, 'ipFamilies')];
}
