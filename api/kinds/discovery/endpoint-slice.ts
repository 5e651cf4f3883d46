import { age, firstFew, nameOf, unset } from '../../columns/cell-text.ts';
import { semanticEqual } from '../../meta/deep-equal.ts';
import { invalid, required, tooMany, type FieldError } from '../../meta/field-error.ts';
import { isIpv4, isIpv6, validateCanonicalIp, validateEndpointIp, validateIp } from '../../meta/ip.ts';
import { validateLabels } from '../../meta/labels.ts';
import { isDns1123Label, isDns1123Subdomain, isLabelValue, nameIsDnsSubdomain } from '../../meta/names.ts';
import { validateImmutable, validateObjectMeta } from '../../meta/object-meta.ts';
import type { Endpoint, EndpointHints, EndpointPort, EndpointSlice } from '../../types/discovery-v1.ts';
import {
  dnsLabel,
  dnsSubdomain,
  each,
  joinedMessages,
  named,
  oneOf,
  oneOfIfSet,
  protocols,
  qualifiedName,
  unique,
} from '../../validation/field-checks.ts';
import { kind } from '../kind.ts';

const endpointsShownMax = 3;

const addressesMax = 100;
const endpointsMax = 1000;
const portsMax = 20_000;
const topologyLabelsMax = 16;
const hintsMax = 8;

function validateSliceAddress(type: string, address: string, at: string, list: string): FieldError[] {
  if (type === 'IPv4') {
    const errors = validateIp(address, at);
    if (errors.length > 0) return errors;
    const family = isIpv4(address) ? [] : [invalid(list, address, 'must be an IPv4 address')];
    return [...family, ...validateEndpointIp(address, at)];
  }
  if (type === 'IPv6') {
    const errors = validateCanonicalIp(address, at);
    if (errors.length > 0) return errors;
    const family = isIpv6(address) ? [] : [invalid(list, address, 'must be an IPv6 address')];
    return [...family, ...validateEndpointIp(address, at)];
  }
  return type === 'FQDN' ? validateDomain(address, at) : [];
}

function validateDomain(name: string, at: string): FieldError[] {
  if (name === '') return [required(at)];
  const bare = name.replace(/\.$/, '');
  const messages = isDns1123Subdomain(bare);
  if (messages.length > 0) return [invalid(at, bare, messages.join(','))];
  const labels = bare.split('.');
  if (labels.length < 2) return [invalid(at, bare, 'should be a domain with at least two segments separated by dots')];
  return labels.flatMap((label) => joinedMessages(at, label, isDns1123Label(label)));
}

function validateHints(hints: EndpointHints | undefined, path: string): FieldError[] {
  const errors: FieldError[] = [];
  for (const [key, check] of [
    ['forZones', isLabelValue],
    ['forNodes', isDns1123Subdomain],
  ] as const) {
    const list = hints?.[key] ?? [];
    if (list.length > hintsMax) return [...errors, tooMany(`${path}.${key}`, list.length, hintsMax)];
    const seen = new Set<string>();
    errors.push(
      ...each(list, `${path}.${key}`, ({ name }, at) => [
        ...unique(seen, `${at}.name`, name),
        ...named(`${at}.name`, name, check(name)),
      ]),
    );
  }
  return errors;
}

function validateEndpoint(endpoint: Endpoint, type: string, at: string): FieldError[] {
  const addresses = endpoint.addresses ?? [];
  const list = `${at}.addresses`;
  const errors: FieldError[] = [];
  if (addresses.length === 0) errors.push(required(list, 'must contain at least 1 address'));
  if (addresses.length > addressesMax) errors.push(tooMany(list, addresses.length, addressesMax));
  errors.push(...each(addresses, list, (address, addressAt) => validateSliceAddress(type, address, addressAt, list)));
  if (endpoint.nodeName !== undefined) errors.push(...dnsSubdomain(`${at}.nodeName`, endpoint.nodeName));
  const labels = Object.keys(endpoint.deprecatedTopology ?? {}).length;
  if (labels > topologyLabelsMax) errors.push(tooMany(`${at}.deprecatedTopology`, labels, topologyLabelsMax));
  errors.push(...validateLabels(endpoint.deprecatedTopology, `${at}.deprecatedTopology`));
  if (endpoint.hostname !== undefined) errors.push(...dnsLabel(`${at}.hostname`, endpoint.hostname));
  return [...errors, ...validateHints(endpoint.hints, `${at}.hints`)];
}

function validateSliceEndpoints(slice: EndpointSlice): FieldError[] {
  const endpoints = slice.endpoints ?? [];
  if (endpoints.length > endpointsMax) return [tooMany('endpoints', endpoints.length, endpointsMax)];
  return each(endpoints, 'endpoints', (endpoint, at) => validateEndpoint(endpoint, slice.addressType, at));
}

function validateSliceRest(slice: EndpointSlice): FieldError[] {
  const errors = oneOf('addressType', slice.addressType, ['FQDN', 'IPv4', 'IPv6']);
  const ports = slice.ports ?? [];
  if (ports.length > portsMax) return [...errors, tooMany('ports', ports.length, portsMax)];
  const names = new Set<string>();
  return [
    ...errors,
    ...each(ports, 'ports', (port, at) => {
      const name = port.name ?? '';
      const found = name ? dnsLabel(`${at}.name`, name) : [];
      found.push(...unique(names, `${at}.name`, name));
      found.push(...oneOfIfSet(`${at}.protocol`, port.protocol ?? '', protocols));
      return port.appProtocol === undefined
        ? found
        : [...found, ...qualifiedName(`${at}.appProtocol`, port.appProtocol)];
    }),
  ];
}

const validateEndpointSlice = (slice: EndpointSlice): FieldError[] => [
  ...validateObjectMeta(slice.metadata, true, nameIsDnsSubdomain),
  ...validateSliceRest(slice),
  ...validateSliceEndpoints(slice),
];

const validateEndpointSliceUpdate = (slice: EndpointSlice, old: EndpointSlice): FieldError[] => [
  ...validateSliceRest(slice),
  ...(semanticEqual(slice.endpoints, old.endpoints) ? [] : validateSliceEndpoints(slice)),
  ...validateImmutable(slice.addressType, old.addressType, 'addressType', null),
];

/** Drops `deprecatedTopology`, which `nodeName` has replaced, unless an update leaves the endpoints unchanged. */
function dropTopology(object: EndpointSlice, old?: EndpointSlice): void {
  const { endpoints } = object;
  if (old !== undefined && semanticEqual(endpoints, old.endpoints)) return;
  for (const endpoint of endpoints ?? []) delete endpoint.deprecatedTopology;
}

/** Sets the defaults of an EndpointSlice's port. */
function endpointPortDefaults(port: EndpointPort): void {
  port.name ??= '';
  port.protocol ??= 'TCP';
}

export const endpointSlice = kind<EndpointSlice>({
  group: 'discovery.k8s.io',
  version: 'v1',
  plural: 'endpointslices',
  generationOf: ['addressType', 'endpoints', 'ports', 'metadata.labels'],
  validate: validateEndpointSlice,
  validateUpdate: validateEndpointSliceUpdate,
  warnings: (object, old) =>
    old === undefined && object.addressType === 'FQDN' ? ['spec.addressType: FQDN endpoints are deprecated'] : [],
  partDefaults: { EndpointPort: endpointPortDefaults },
  prepareForCreate: (object) => dropTopology(object),
  prepareForUpdate: dropTopology,
  columns: {
    cells: (object, nowMs) => [
      nameOf(object),
      object.addressType,
      firstFew(
        (object.ports ?? []).map((port) => (port.port !== undefined ? String(port.port) : (port.name ?? '*'))),
        endpointsShownMax,
        unset,
      ),
      firstFew(
        (object.endpoints ?? []).flatMap((endpoint) => endpoint.addresses ?? []),
        endpointsShownMax,
        unset,
      ),
      age(object, nowMs),
    ],
    texts: {
      AddressType: ['discovery.v1.EndpointSlice', 'addressType'],
      Ports: ['discovery.v1.EndpointSlice', 'ports'],
      Endpoints: ['discovery.v1.EndpointSlice', 'endpoints'],
    },
  },
});
