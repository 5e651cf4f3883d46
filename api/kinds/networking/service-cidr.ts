import { age, nameOf } from '../../columns/cell-text.ts';
import { invalid, required, type FieldError } from '../../meta/field-error.ts';
import { cidrFamily, validateCanonicalCidr } from '../../meta/ip.ts';
import { keepMetadata } from '../../meta/keep-metadata.ts';
import { nameIsDnsSubdomain } from '../../meta/names.ts';
import { fieldImmutable, validateObjectMeta } from '../../meta/object-meta.ts';
import type { ServiceCIDR } from '../../types/networking-v1.ts';
import { each } from '../../validation/field-checks.ts';
import { kind } from '../kind.ts';

function validateCidrs({ spec }: ServiceCIDR): FieldError[] {
  const at = 'spec.cidrs';
  const cidrs = spec?.cidrs ?? [];
  if (cidrs.length === 0) return [required(at, 'at least one CIDR required')];
  if (cidrs.length > 2) return [invalid(at, { CIDRs: cidrs }, 'may only hold up to 2 values')];
  const errors = each(cidrs, at, (cidr, cidrAt) => validateCanonicalCidr(cidr, cidrAt));
  const [first, second] = cidrs.map(cidrFamily);
  if (cidrs.length === 2 && first !== undefined && first === second) {
    const why = 'may specify no more than one IP for each IP family, i.e 192.168.0.0/24 and 2001:db8::/64';
    errors.push(invalid(at, cidrs, why));
  }
  return errors;
}

/** The only change that an update may make is to append a second CIDR, of the other IP family. */
function validateCidrsUpdate(cidr: ServiceCIDR, old: ServiceCIDR): FieldError[] {
  const after = cidr.spec?.cidrs ?? [];
  const before = old.spec?.cidrs ?? [];
  const at = 'spec.cidrs';
  if (after.length !== before.length && !(before.length === 1 && after.length === 2)) {
    return [invalid(at, after, fieldImmutable)];
  }
  const changed = before.flatMap((one, i) =>
    one === after[i] ? [] : [invalid(`${at}[${i}]`, after[i] ?? '', fieldImmutable)],
  );
  return after.length === before.length ? changed : [...changed, ...validateCidrs(cidr)];
}

export const serviceCidr = kind<ServiceCIDR>({
  group: 'networking.k8s.io',
  version: 'v1',
  plural: 'servicecidrs',
  validate: (cidr) => [...validateObjectMeta(cidr.metadata, false, nameIsDnsSubdomain), ...validateCidrs(cidr)],
  validateUpdate: validateCidrsUpdate,
  prepareForCreate(object) {
    object.status = {};
  },
  prepareForStatusUpdate: keepMetadata,
  resetFields: { status: ['metadata', 'spec'] },
  columns: {
    cells: (object, nowMs) => [nameOf(object), (object.spec?.cidrs ?? []).join(','), age(object, nowMs)],
    texts: {
      CIDRs: ['networking.v1.ServiceCIDRSpec', 'cidrs'],
    },
  },
});
