import { invalid, type FieldError } from '../../../api/meta/field-error.ts';
import { newInvalid } from '../../../api/meta/status.ts';
import type { Service, ServiceSpec } from '../../../api/types/core-v1.ts';
import { familyOf } from '../../../base/net/ip-block.ts';

const serviceKind = { group: '', kind: 'Service' };
const at = 'spec.ipFamilyPolicy';

const same = (a: readonly string[] | undefined, b: readonly string[] | undefined): boolean =>
  (a ?? []).join() === (b ?? []).join();
const count = (list: readonly unknown[] | undefined): number => list?.length ?? 0;

/** Handles an update from two IP families to one, which requires the policy `SingleStack`. */
function settleReduced(spec: ServiceSpec, before: ServiceSpec): FieldError[] {
  const reduced = (now: readonly string[] | undefined, old: readonly string[] | undefined): boolean =>
    count(now) === 1 && count(old) === 2 && now?.[0] === old?.[0];
  if (spec.ipFamilyPolicy === 'SingleStack') {
    if (same(spec.clusterIPs, before.clusterIPs)) spec.clusterIPs = spec.clusterIPs?.slice(0, 1);
    if (same(spec.ipFamilies, before.ipFamilies)) spec.ipFamilies = spec.ipFamilies?.slice(0, 1);
    if (spec.clusterIPs === undefined) delete spec.clusterIPs;
    if (spec.ipFamilies === undefined) delete spec.ipFamilies;
    return [];
  }
  const must = (what: string): FieldError =>
    invalid(at, spec.ipFamilyPolicy, `must be 'SingleStack' to release the secondary ${what}`);
  return [
    ...(reduced(spec.clusterIPs, before.clusterIPs) ? [must('cluster IP')] : []),
    ...(reduced(spec.ipFamilies, before.ipFamilies) ? [must('IP family')] : []),
  ];
}

/** Derives the families from the requested addresses. */
function inferFamilies(spec: ServiceSpec, served: readonly string[]): FieldError[] {
  const errors: FieldError[] = [];
  for (const [index, ip] of (spec.clusterIPs ?? []).entries()) {
    if (ip === 'None') break;
    if (index < count(spec.ipFamilies)) continue;
    const family = familyOf(ip);
    if (served.includes(family)) spec.ipFamilies = [...(spec.ipFamilies ?? []), family];
    else {
      const why = `${family} is not configured on this cluster`;
      errors.push(invalid(`spec.clusterIPs[${index}]`, spec.clusterIPs, why));
    }
  }
  return errors;
}

function notServed(spec: ServiceSpec, served: readonly string[]): FieldError[] {
  const why = 'this cluster is not configured for dual-stack services';
  const needsTwo = spec.ipFamilyPolicy === 'RequireDualStack' && served.length < 2;
  const errors = needsTwo ? [invalid(at, spec.ipFamilyPolicy, why)] : [];
  for (const [index, family] of (spec.ipFamilies ?? []).entries()) {
    if (served.includes(family)) continue;
    errors.push(invalid(`spec.ipFamilies[${index}]`, family, 'not configured on this cluster'));
  }
  return errors;
}

/** True if an updated PreferDualStack Service must keep its IP families, even if the cluster's families changed. */
const keepsFamilies = (spec: ServiceSpec, before: ServiceSpec | undefined): boolean =>
  before?.ipFamilyPolicy === 'PreferDualStack' &&
  spec.ipFamilyPolicy === 'PreferDualStack' &&
  spec.type === before.type &&
  count(spec.clusterIPs) > 0 &&
  same(spec.clusterIPs, before.clusterIPs) &&
  same(spec.ipFamilies, before.ipFamilies);

/**
 * Sets defaults for `ipFamilyPolicy` and `ipFamilies`. `served` lists the families of the cluster's Service CIDRs, the
 * default first. Throws if the Service requests a family that is not served.
 */
export function settleIpFamilies(service: Service, old: Service | undefined, served: readonly string[]): void {
  const { spec } = service;
  if (spec === undefined || spec.type === 'ExternalName' || keepsFamilies(spec, old?.spec)) return;
  const allowsAnyFamily = spec.clusterIP === 'None' && Object.keys(spec.selector ?? {}).length === 0;
  spec.ipFamilyPolicy ??= old?.spec?.ipFamilyPolicy ?? (allowsAnyFamily ? 'RequireDualStack' : 'SingleStack');
  const refuseAny = (errors: readonly FieldError[]): void => {
    if (errors.length > 0) throw newInvalid(serviceKind, service.metadata?.name ?? '', errors);
  };
  const errors = old?.spec === undefined ? [] : settleReduced(spec, old.spec);
  if (spec.ipFamilyPolicy === 'SingleStack') {
    const must = "must be 'RequireDualStack' or 'PreferDualStack' when multiple";
    if (count(spec.clusterIPs) === 2)
      errors.push(invalid(at, spec.ipFamilyPolicy, `${must} cluster IPs are specified`));
    if (count(spec.ipFamilies) === 2)
      errors.push(invalid(at, spec.ipFamilyPolicy, `${must} IP families are specified`));
  }
  refuseAny([...errors, ...inferFamilies(spec, served)]);
  if (!allowsAnyFamily) refuseAny(notServed(spec, served));
  if (!spec.ipFamilies?.length) spec.ipFamilies = served.slice(0, 1);
  const [family] = spec.ipFamilies;
  // Add the second family. A headless Service without a selector gets it even on a single-stack cluster.
  if (
    (allowsAnyFamily || served.length === 2) &&
    spec.ipFamilies.length === 1 &&
    spec.ipFamilyPolicy !== 'SingleStack'
  ) {
    spec.ipFamilies = [family as string, family === 'IPv4' ? 'IPv6' : 'IPv4'];
  }
}
