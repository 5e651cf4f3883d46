import { forbidden, invalid, required, type FieldError } from '../../meta/field-error.ts';
import { parseIp, validateCidr, validateEndpointIp, validateIp } from '../../meta/ip.ts';
import { validateLabels } from '../../meta/labels.ts';
import { nameIsDnsLabel } from '../../meta/names.ts';
import { validateObjectMeta } from '../../meta/object-meta.ts';
import type { Service, ServicePort, ServiceSpec } from '../../types/core-v1.ts';
import {
  dnsLabel,
  dnsSubdomain,
  each,
  forbiddenIf,
  oneOf,
  oneOfIfSet,
  portNumber,
  portNumberOrName,
  protocols,
  qualifiedName,
  requiredSubdomain,
  unique,
} from '../../validation/field-checks.ts';
import { validateRangesAnnotation, validateTopologyAnnotations } from './service-annotations.ts';
import { isHeadless, validateClusterIps, validateClusterIpsUpdate } from './service-ips.ts';

const affinityTimeoutMax = 86_400;
const policies = ['Cluster', 'Local'];

export const isExternallyAccessible = (spec: ServiceSpec): boolean =>
  spec.type === 'LoadBalancer' ||
  spec.type === 'NodePort' ||
  (spec.type === 'ClusterIP' && (spec.externalIPs?.length ?? 0) > 0);
export const needsHealthCheck = (spec: ServiceSpec | undefined): boolean =>
  spec?.type === 'LoadBalancer' && spec.externalTrafficPolicy === 'Local';

function validateType(spec: ServiceSpec): FieldError[] {
  const errors: FieldError[] = [];
  if (!spec.ports?.length && !isHeadless(spec) && spec.type !== 'ExternalName') errors.push(required('spec.ports'));
  if ((spec.type === 'LoadBalancer' || spec.type === 'NodePort') && isHeadless(spec)) {
    errors.push(invalid('spec.clusterIPs[0]', 'None', `may not be set to 'None' for ${spec.type} services`));
  }
  if (spec.type === 'ExternalName') {
    const why = 'may not be set for ExternalName services';
    errors.push(
      ...forbiddenIf(spec.clusterIPs?.length, 'spec.clusterIPs', why),
      ...forbiddenIf(spec.ipFamilies?.length, 'spec.ipFamilies', why),
      ...forbiddenIf(spec.ipFamilyPolicy, 'spec.ipFamilyPolicy', why),
    );
    const name = (spec.externalName ?? '').replace(/\.$/, '');
    errors.push(...requiredSubdomain('spec.externalName', name));
  }
  return errors;
}

function validatePort(port: ServicePort, at: string, many: boolean, names: Set<string>): FieldError[] {
  const errors: FieldError[] = [];
  if (port.name) {
    errors.push(...dnsLabel(`${at}.name`, port.name), ...unique(names, `${at}.name`, port.name));
  } else if (many) errors.push(required(`${at}.name`));
  return [
    ...errors,
    ...portNumber(`${at}.port`, port.port),
    ...oneOf(`${at}.protocol`, port.protocol, protocols),
    ...portNumberOrName(`${at}.targetPort`, port.targetPort),
    ...(port.appProtocol === undefined ? [] : qualifiedName(`${at}.appProtocol`, port.appProtocol)),
  ];
}

function validatePorts(spec: ServiceSpec): FieldError[] {
  const names = new Set<string>();
  const nodePorts = new Set<string>();
  const ports = new Set<string>();
  const many = (spec.ports?.length ?? 0) > 1;
  const errors = each(spec.ports, 'spec.ports', (port, at) => validatePort(port, at, many, names));
  if (spec.type === 'ClusterIP') {
    const why = "may not be used when `type` is 'ClusterIP'";
    errors.push(...each(spec.ports, 'spec.ports', (port, at) => forbiddenIf(port.nodePort, `${at}.nodePort`, why)));
  }
  return [
    ...errors,
    ...each(spec.ports, 'spec.ports', ({ protocol, nodePort }, at) =>
      nodePort ? unique(nodePorts, `${at}.nodePort`, `${protocol}/${nodePort}`, nodePort) : [],
    ),
    ...each(spec.ports, 'spec.ports', ({ protocol, port }, at) =>
      unique(ports, at, `${protocol}/${port}`, { protocol, port }),
    ),
  ];
}

function validateAffinity(spec: ServiceSpec): FieldError[] {
  const errors = oneOf('spec.sessionAffinity', spec.sessionAffinity, ['ClientIP', 'None']);
  const seconds = spec.sessionAffinityConfig?.clientIP?.timeoutSeconds ?? 0;
  if (spec.sessionAffinity === 'ClientIP' && (seconds <= 0 || seconds > affinityTimeoutMax)) {
    const range = `must be greater than 0 and less than ${affinityTimeoutMax}`;
    errors.push(invalid('spec.sessionAffinityConfig.clientIP.timeoutSeconds', seconds, range));
  }
  return errors;
}

function validateLoadBalancer(spec: ServiceSpec, old: ServiceSpec | undefined): FieldError[] {
  const isBalancer = spec.type === 'LoadBalancer';
  const only = "may only be used when `type` is 'LoadBalancer'";
  const ranges = 'spec.LoadBalancerSourceRanges';
  const known = new Set((old?.loadBalancerSourceRanges ?? []).map((range) => range.trim()));
  const errors = [
    ...forbiddenIf(spec.loadBalancerSourceRanges?.length && !isBalancer, ranges, only),
    ...each(spec.loadBalancerSourceRanges, ranges, (range, at) => validateCidr(range.trim(), at, known)),
    ...forbiddenIf(
      spec.allocateLoadBalancerNodePorts !== undefined && !isBalancer,
      'spec.allocateLoadBalancerNodePorts',
      only,
    ),
  ];
  const name = spec.loadBalancerClass;
  if (name !== undefined) {
    if (isBalancer) errors.push(...qualifiedName('spec.loadBalancerClass', name));
    else errors.push(forbidden('spec.loadBalancerClass', only));
  }
  return errors;
}

function validateTraffic(spec: ServiceSpec): FieldError[] {
  const errors: FieldError[] = [];
  const external = spec.externalTrafficPolicy;
  if (isExternallyAccessible(spec)) errors.push(...oneOf('spec.externalTrafficPolicy', external, policies));
  else if (external) {
    const why = 'may only be set for externally-accessible services';
    errors.push(invalid('spec.externalTrafficPolicy', external, why));
  }
  const port = spec.healthCheckNodePort ?? 0;
  if (!needsHealthCheck(spec)) {
    const why = "may only be set when `type` is 'LoadBalancer' and `externalTrafficPolicy` is 'Local'";
    if (port !== 0) errors.push(invalid('spec.healthCheckNodePort', port, why));
  } else if (port !== 0) errors.push(...portNumber('spec.healthCheckNodePort', port));
  return [
    ...errors,
    ...oneOfIfSet('spec.internalTrafficPolicy', spec.internalTrafficPolicy, policies),
    ...oneOfIfSet('spec.trafficDistribution', spec.trafficDistribution, [
      'PreferClose',
      'PreferSameZone',
      'PreferSameNode',
    ]),
  ];
}

function validateSettings(service: Service, old?: ServiceSpec): FieldError[] {
  const spec = specOf(service);
  const knownIps = new Set(old?.externalIPs);
  return [
    ...validateTopologyAnnotations(service),
    ...validateType(spec),
    ...validatePorts(spec),
    ...validateLabels(spec.selector, 'spec.selector'),
    ...validateAffinity(spec),
    ...validateClusterIps(spec, old),
    ...each(spec.externalIPs, 'spec.externalIPs', (ip, at) => {
      const errors = validateIp(ip, at, knownIps);
      return errors.length > 0 ? errors : validateEndpointIp(ip, at);
    }),
    ...oneOf('spec.type', spec.type, ['ClusterIP', 'ExternalName', 'LoadBalancer', 'NodePort']),
    ...validateRangesAnnotation(service),
    ...validateLoadBalancer(spec, old),
    ...validateTraffic(spec),
  ];
}

const specOf = (service: Service): ServiceSpec => service.spec ?? {};

/** Validates a new Service. The server calls it after allocating the Service's IPs and ports. */
export const validateService = (service: Service): FieldError[] => [
  ...validateObjectMeta(service.metadata, true, nameIsDnsLabel),
  ...validateSettings(service),
];

export function validateServiceUpdate(service: Service, oldService: Service): FieldError[] {
  const spec = specOf(service);
  const old = specOf(oldService);
  const errors = validateClusterIpsUpdate(spec, old);
  const bothBalancers = spec.type === 'LoadBalancer' && old.type === 'LoadBalancer';
  if (bothBalancers && spec.loadBalancerClass !== old.loadBalancerClass) {
    errors.push(invalid('spec.loadBalancerClass', spec.loadBalancerClass ?? null, 'may not change once set'));
  }
  if (needsHealthCheck(spec) && needsHealthCheck(old) && spec.healthCheckNodePort !== old.healthCheckNodePort) {
    errors.push(forbidden('spec.healthCheckNodePort', 'field is immutable'));
  }
  return [...errors, ...validateSettings(service, old)];
}

export function validateServiceStatusUpdate(service: Service, old: Service): FieldError[] {
  const ingress = service.status?.loadBalancer?.ingress ?? [];
  const path = 'status.loadBalancer.ingress';
  if (service.spec?.type !== 'LoadBalancer' && ingress.length > 0) {
    return [forbidden(path, "may only be used when `spec.type` is 'LoadBalancer'")];
  }
  const known = new Set((old.status?.loadBalancer?.ingress ?? []).map((entry) => entry.ip ?? ''));
  return each(ingress, path, (entry, at) => {
    const found = entry.ip ? validateIp(entry.ip, `${at}.ip`, known) : [];
    if (entry.ipMode === undefined) {
      if (entry.ip) found.push(required(`${at}.ipMode`, 'must be specified when `ip` is set'));
    } else if (!entry.ip) found.push(forbidden(`${at}.ipMode`, 'may not be specified when `ip` is not set'));
    else found.push(...oneOfIfSet(`${at}.ipMode`, entry.ipMode, ['Proxy', 'VIP']));
    if (!entry.hostname) return found;
    found.push(...dnsSubdomain(`${at}.hostname`, entry.hostname));
    if (parseIp(entry.hostname) === undefined) return found;
    return [...found, invalid(`${at}.hostname`, entry.hostname, 'must be a DNS name, not an IP address')];
  });
}
