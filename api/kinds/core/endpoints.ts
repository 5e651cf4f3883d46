import { age, firstFew, nameOf, none } from '../../columns/cell-text.ts';
import { semanticEqual } from '../../meta/deep-equal.ts';
import { required, type FieldError } from '../../meta/field-error.ts';
import { validateEndpointIp, validateIp } from '../../meta/ip.ts';
import { nameIsDnsSubdomain } from '../../meta/names.ts';
import { validateObjectMeta } from '../../meta/object-meta.ts';
import type { EndpointAddress, Endpoints, EndpointSubset } from '../../types/core-v1.ts';
import {
  dnsLabel,
  dnsSubdomain,
  each,
  oneOf,
  portNumber,
  protocols,
  qualifiedName,
} from '../../validation/field-checks.ts';
import { kind } from '../kind.ts';
import { hostPort } from '../../../base/net/host-port.ts';

const endpointsShownMax = 3;

const validateAddress = (address: EndpointAddress, at: string): FieldError[] => [
  ...validateIp(address.ip, `${at}.ip`),
  ...(address.hostname ? dnsLabel(`${at}.hostname`, address.hostname) : []),
  ...(address.nodeName === undefined ? [] : dnsSubdomain(`${at}.nodeName`, address.nodeName)),
  ...validateEndpointIp(address.ip, `${at}.ip`),
];

function validateSubset(subset: EndpointSubset, at: string): FieldError[] {
  const many = (subset.ports?.length ?? 0) > 1;
  const none = !subset.addresses?.length && !subset.notReadyAddresses?.length;
  return [
    ...(none ? [required(at, 'must specify `addresses` or `notReadyAddresses`')] : []),
    ...each(subset.addresses, `${at}.addresses`, validateAddress),
    ...each(subset.notReadyAddresses, `${at}.notReadyAddresses`, validateAddress),
    ...each(subset.ports, `${at}.ports`, (port, portAt) => [
      ...(port.name ? dnsLabel(`${portAt}.name`, port.name) : many ? [required(`${portAt}.name`)] : []),
      ...portNumber(`${portAt}.port`, port.port),
      ...oneOf(`${portAt}.protocol`, port.protocol, protocols),
      ...(port.appProtocol === undefined ? [] : qualifiedName(`${portAt}.appProtocol`, port.appProtocol)),
    ]),
  ];
}

const validateEndpoints = (endpoints: Endpoints): FieldError[] => [
  ...validateObjectMeta(endpoints.metadata, true, nameIsDnsSubdomain),
  ...each(endpoints.subsets, 'subsets', validateSubset),
];

/** Unchanged subsets are not validated again, so an update may keep invalid ones. */
const validateEndpointsUpdate = (endpoints: Endpoints, old: Endpoints): FieldError[] =>
  semanticEqual(endpoints.subsets, old.subsets) ? [] : each(endpoints.subsets, 'subsets', validateSubset);

function endpointsDefaults(endpoints: Endpoints): void {
  for (const subset of endpoints.subsets ?? []) {
    for (const port of subset.ports ?? []) port.protocol ||= 'TCP';
  }
}

export const endpoints = kind<Endpoints>({
  group: '',
  version: 'v1',
  plural: 'endpoints',
  storage: 'services/endpoints',
  createOnUpdate: true,
  deprecation: 'v1 Endpoints is deprecated in v1.33+; use discovery.k8s.io/v1 EndpointSlice',
  validate: validateEndpoints,
  validateUpdate: validateEndpointsUpdate,
  defaults: endpointsDefaults,
  columns: {
    cells: (object, nowMs) => {
      let total = 0;
      const texts = (object.subsets ?? []).flatMap(({ addresses = [], ports = [] }) => {
        total += addresses.length * (ports.length || 1);
        const ips = addresses.slice(0, endpointsShownMax).map(({ ip }) => ip);
        // A headless service may have no ports.
        return ports.length === 0 ? ips : ports.flatMap(({ port }) => ips.map((ip) => hostPort(ip, port)));
      });
      return [nameOf(object), firstFew(texts, endpointsShownMax, none, total), age(object, nowMs)];
    },
    texts: { Endpoints: ['core.v1.Endpoints', 'subsets'] },
  },
});
