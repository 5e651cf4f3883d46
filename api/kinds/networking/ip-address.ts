import { age, nameOf, none } from '../../columns/cell-text.ts';
import { required, type FieldError } from '../../meta/field-error.ts';
import { validateCanonicalIp } from '../../meta/ip.ts';
import { nameIsPathSegment, type NameCheck } from '../../meta/names.ts';
import { validateImmutable, validateObjectMeta } from '../../meta/object-meta.ts';
import type { IPAddress, ParentReference } from '../../types/networking-v1.ts';
import { dnsSubdomain, named, pathSegment } from '../../validation/field-checks.ts';
import { kind } from '../kind.ts';

const nameIsIp: NameCheck = (name) => validateCanonicalIp(name, '').map(({ detail }) => detail);

function validateParent(parent: ParentReference | undefined): FieldError[] {
  const at = 'spec.parentRef';
  if (!parent) return [required(at)];
  const { group, resource, name, namespace } = parent;
  return [
    ...(group ? dnsSubdomain(`${at}.group`, group) : []),
    ...pathSegment(`${at}.resource`, resource),
    ...pathSegment(`${at}.name`, name),
    ...(namespace ? named(`${at}.namespace`, namespace, nameIsPathSegment(namespace, false)) : []),
  ];
}

const validateIpAddress = (address: IPAddress): FieldError[] => [
  ...validateObjectMeta(address.metadata, false, nameIsIp),
  ...validateParent(address.spec?.parentRef),
];

/** Normalizes the parentRef for comparison: an absent group or namespace becomes ''. */
const parentOf = ({ spec }: IPAddress): ParentReference | undefined =>
  spec?.parentRef && { group: '', namespace: '', ...spec.parentRef };

const validateIpAddressUpdate = (address: IPAddress, old: IPAddress): FieldError[] => [
  ...validateIpAddress(address),
  ...validateImmutable(parentOf(address), parentOf(old), 'spec.parentRef', null),
];

export const ipAddress = kind<IPAddress>({
  group: 'networking.k8s.io',
  version: 'v1',
  plural: 'ipaddresses',
  validate: validateIpAddress,
  validateUpdate: validateIpAddressUpdate,
  columns: {
    cells: (object, nowMs) => {
      const parent = object.spec?.parentRef;
      const resource = parent?.group ? `${parent.resource}.${parent.group}` : parent?.resource;
      const parts = [resource?.toLowerCase(), parent?.namespace, parent?.name].filter((part) => part);
      return [nameOf(object), parts.length === 0 ? none : parts.join('/'), age(object, nowMs)];
    },
    texts: {
      ParentRef: ['networking.v1.IPAddressSpec', 'parentRef'],
    },
  },
});
