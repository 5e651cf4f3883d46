import { age, labelsText, nameOf, none, orNone } from '../../columns/cell-text.ts';
import { loadBalancerText } from '../../columns/load-balancer-text.ts';
import { fieldPaths, metadataLabels } from '../../meta/fields.ts';
import type { Service } from '../../types/core-v1.ts';
import { kind } from '../kind.ts';
import { hintsAnnotation, topologyModeAnnotation } from './service-annotations.ts';
import {
  isExternallyAccessible,
  needsHealthCheck,
  validateService,
  validateServiceStatusUpdate,
  validateServiceUpdate,
} from './service-validation.ts';

const usesNodePorts = (service: Service): boolean =>
  service.spec?.type === 'NodePort' || service.spec?.type === 'LoadBalancer';

export const allocatesNodePorts = ({ spec }: Service): boolean =>
  spec?.type === 'NodePort' || (spec?.type === 'LoadBalancer' && spec.allocateLoadBalancerNodePorts !== false);

const nodePortsOf = ({ spec }: Service): number[] => (spec?.ports ?? []).flatMap(({ nodePort }) => nodePort || []);

/** On update, a port that omits `nodePort` keeps its old one (matched by port name), unless another port took it. */
function keepNodePorts(service: Service, old: Service): void {
  const before = new Map(old.spec?.ports?.map(({ name = '', nodePort }) => [name, nodePort]));
  const used = new Set(nodePortsOf(service));
  for (const port of service.spec?.ports ?? []) {
    const known = before.get(port.name ?? '');
    if (!port.nodePort && known && !used.has(known)) port.nodePort = known;
  }
}

/** Keeps allocated addresses and ports if the new spec does not set them, since clients often leave them out. */
function keepAllocated(service: Service, old: Service): void {
  const { spec } = service;
  const before = old.spec;
  if (spec === undefined || before === undefined) return;
  if (spec.type !== 'ExternalName' && before.type !== 'ExternalName') {
    spec.clusterIP ||= before.clusterIP;
    if (!spec.clusterIPs?.length) spec.clusterIPs = before.clusterIPs;
    spec.ipFamilies ??= before.ipFamilies;
    spec.ipFamilyPolicy ??= before.ipFamilyPolicy;
  }
  // clients may change `clusterIP` alone, and `clusterIPs` then follows it
  if ((spec.clusterIP ?? '') !== (before.clusterIP ?? '') && same(spec.clusterIPs, before.clusterIPs)) {
    spec.clusterIPs = spec.clusterIP ? [spec.clusterIP] : undefined;
  }
  if (allocatesNodePorts(service) && allocatesNodePorts(old)) keepNodePorts(service, old);
  if (needsHealthCheck(spec) && needsHealthCheck(before)) spec.healthCheckNodePort ||= before.healthCheckNodePort;
}

const same = (a: readonly unknown[] | undefined, b: readonly unknown[] | undefined): boolean =>
  (a ?? []).join() === (b ?? []).join();

/** Removes fields that the new Service type does not use. A field that the update changed stays, to fail validation. */
function dropUnused(service: Service, old: Service): void {
  const { spec } = service;
  const before = old.spec;
  if (spec === undefined || before === undefined) return;
  if (spec.type === 'ExternalName' && before.type !== 'ExternalName') {
    if ((spec.clusterIP ?? '') === (before.clusterIP ?? '') && same(spec.clusterIPs, before.clusterIPs)) {
      delete spec.clusterIP;
      delete spec.clusterIPs;
    }
    if (same(spec.ipFamilies, before.ipFamilies)) delete spec.ipFamilies;
    if (spec.ipFamilyPolicy === before.ipFamilyPolicy) delete spec.ipFamilyPolicy;
  }
  if (usesNodePorts(old) && !usesNodePorts(service)) {
    const known = new Set(nodePortsOf(old));
    if (nodePortsOf(service).every((port) => known.has(port)))
      for (const port of spec.ports ?? []) delete port.nodePort;
  }
  if (needsHealthCheck(before) && !needsHealthCheck(spec) && spec.healthCheckNodePort === before.healthCheckNodePort) {
    delete spec.healthCheckNodePort;
  }
  if (before.type === 'LoadBalancer' && spec.type !== 'LoadBalancer') {
    for (const field of ['allocateLoadBalancerNodePorts', 'loadBalancerClass'] as const) {
      if (spec[field] === before[field]) delete spec[field];
    }
  }
  if (
    isExternallyAccessible(before) &&
    !isExternallyAccessible(spec) &&
    spec.externalTrafficPolicy === before.externalTrafficPolicy
  ) {
    delete spec.externalTrafficPolicy;
  }
  if (spec.type !== 'LoadBalancer') service.status = { ...service.status, loadBalancer: {} };
}

function externalIp(service: Service): string {
  const external = service.spec?.externalIPs ?? [];
  switch (service.spec?.type) {
    case 'ClusterIP':
    case 'NodePort':
      return orNone(external.join(','));
    case 'LoadBalancer': {
      const balancer = loadBalancerText(service.status?.loadBalancer?.ingress);
      return [balancer, ...external].filter((text) => text !== '').join(',') || '<pending>';
    }
    case 'ExternalName':
      return service.spec.externalName ?? '';
    default:
      return '<unknown>';
  }
}

const servicePorts = (service: Service): string =>
  (service.spec?.ports ?? [])
    .map((p) => (p.nodePort ? `${p.port}:${p.nodePort}/${p.protocol ?? ''}` : `${p.port}/${p.protocol ?? ''}`))
    .join(',');

/** the default timeout of ClientIP session affinity */
const affinityTimeoutSeconds = 10_800;

/** Cluster IPs and node ports are not defaulted: the server allocates them. */
function serviceDefaults(service: Service): void {
  const spec = service.spec;
  if (spec === undefined) return;
  spec.sessionAffinity ||= 'None';
  if (spec.sessionAffinity === 'None') delete spec.sessionAffinityConfig;
  if (spec.sessionAffinity === 'ClientIP' && spec.sessionAffinityConfig?.clientIP?.timeoutSeconds === undefined) {
    spec.sessionAffinityConfig = { clientIP: { timeoutSeconds: affinityTimeoutSeconds } };
  }
  spec.type ||= 'ClusterIP';
  for (const port of spec.ports ?? []) {
    port.protocol ||= 'TCP';
    port.targetPort ||= port.port;
  }
  if (isExternallyAccessible(spec)) spec.externalTrafficPolicy ||= 'Cluster';
  const hasAddress = spec.type === 'ClusterIP' || spec.type === 'NodePort' || spec.type === 'LoadBalancer';
  if (hasAddress) spec.internalTrafficPolicy ??= 'Cluster';
  if (spec.type === 'ExternalName') delete spec.internalTrafficPolicy;
  if (spec.type === 'LoadBalancer') {
    spec.allocateLoadBalancerNodePorts ??= true;
    for (const ingress of service.status?.loadBalancer?.ingress ?? []) {
      if (ingress.ip) ingress.ipMode ??= 'VIP';
    }
  }
}

function serviceWarnings({ metadata, spec }: Service): string[] {
  if (spec === undefined) return [];
  const warnings: string[] = [];
  if (metadata?.annotations?.[hintsAnnotation] !== undefined) {
    warnings.push(`annotation ${hintsAnnotation} is deprecated, please use ${topologyModeAnnotation} instead`);
  }
  const hasExternalIps = (spec.externalIPs?.length ?? 0) > 0;
  const isHeadless = spec.type === 'ClusterIP' && spec.clusterIP === 'None';
  if (isHeadless) {
    if (spec.loadBalancerIP) warnings.push('spec.loadBalancerIP is ignored for headless services');
    if (hasExternalIps) warnings.push('spec.externalIPs is ignored for headless services');
    if (spec.sessionAffinity !== 'None') warnings.push('spec.SessionAffinity is ignored for headless services');
  }
  const isExternal = spec.type === 'ExternalName';
  if (hasExternalIps && !isHeadless && !isExternal) {
    warnings.push('spec.externalIPs is deprecated and may no longer be implemented in some clusters');
  }
  if (isExternal && hasExternalIps) warnings.push('spec.externalIPs is ignored when spec.type is "ExternalName"');
  if (!isExternal && spec.externalName) {
    warnings.push('spec.externalName is ignored when spec.type is not "ExternalName"');
  }
  if (spec.trafficDistribution === 'PreferClose') {
    warnings.push('spec.trafficDistribution: "PreferClose" is deprecated; use "PreferSameZone"');
  }
  return warnings;
}

export const service = kind<Service>({
  group: '',
  version: 'v1',
  plural: 'services',
  subresourceActions: { proxy: 'proxyService' },
  storage: 'services/specs',
  createOnUpdate: true,
  returnsDeleted: true,
  validate: validateService,
  validateUpdate: validateServiceUpdate,
  validateStatusUpdate: validateServiceStatusUpdate,
  warnings: (object) => serviceWarnings(object),
  defaults: serviceDefaults,
  prepareForCreate(object) {
    object.status = { loadBalancer: {} };
    const { spec } = object;
    if (spec?.clusterIP && !spec.clusterIPs?.length) spec.clusterIPs = [spec.clusterIP];
  },
  prepareForUpdate(object, old) {
    keepAllocated(object, old);
    dropUnused(object, old);
  },
  allocator: 'serviceAddresses',
  columns: {
    cells: (object, nowMs) => [
      nameOf(object),
      object.spec?.type ?? '',
      object.spec?.clusterIPs?.[0] ?? none,
      externalIp(object),
      orNone(servicePorts(object)),
      age(object, nowMs),
      labelsText(object.spec?.selector),
    ],
    texts: {
      Type: ['core.v1.ServiceSpec', 'type'],
      'Cluster-IP': ['core.v1.ServiceSpec', 'clusterIP'],
      'External-IP': ['core.v1.ServiceSpec', 'externalIPs'],
      'Port(s)': ['core.v1.ServiceSpec', 'ports'],
      Selector: ['core.v1.ServiceSpec', 'selector'],
    },
  },
  fieldLabels: { ...metadataLabels, ...fieldPaths('spec.clusterIP', 'spec.type') },
});
