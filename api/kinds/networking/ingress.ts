import { age, nameOf, none } from '../../columns/cell-text.ts';
import { loadBalancerText } from '../../columns/load-balancer-text.ts';
import { invalid, notSupported, required, type FieldError } from '../../meta/field-error.ts';
import { parseIp, validateIp } from '../../meta/ip.ts';
import { isDns1123Subdomain, isPortName, isWildcardDns1123Subdomain, nameIsDnsSubdomain } from '../../meta/names.ts';
import { validateObjectMeta } from '../../meta/object-meta.ts';
import type { HTTPIngressPath, Ingress, IngressBackend, IngressRule, IngressTLS } from '../../types/networking-v1.ts';
import { dnsSubdomain, each, named, portNumber, requiredLabel } from '../../validation/field-checks.ts';
import { kind } from '../kind.ts';
import { validateObjectReference } from './object-reference.ts';

const ingressClassAnnotation = 'kubernetes.io/ingress.class';

const pathTypes = ['Exact', 'ImplementationSpecific', 'Prefix'];
const forbiddenInPaths = ['//', '/./', '/../', '%2f', '%2F'];
const forbiddenPathEnds = ['/..', '/.'];
const notAnAddress = 'must be a DNS name, not an IP address';

const hostName = (path: string, host: string): FieldError[] =>
  named(path, host, host.includes('*') ? isWildcardDns1123Subdomain(host) : isDns1123Subdomain(host));

function validateBackend(backend: IngressBackend | undefined, path: string): FieldError[] {
  const { resource, service } = backend ?? {};
  if (resource && service) return [invalid(path, '', 'cannot set both resource and service backends')];
  if (resource) return validateObjectReference(resource, `${path}.resource`);
  if (!service) return [invalid(path, '', 'resource or service backend is required')];
  const at = `${path}.service`;
  const errors = requiredLabel(`${at}.name`, service.name);
  const { name, number } = service.port ?? {};
  if (name && number) errors.push(invalid(path, '', 'cannot set both port name & port number'));
  else if (name) errors.push(...named(`${at}.port.name`, name, isPortName(name)));
  else if (number) errors.push(...portNumber(`${at}.port.number`, number));
  else errors.push(required(path, 'port name or number is required'));
  return errors;
}

function validatePathText(type: string, text: string, at: string): FieldError[] {
  const errors: FieldError[] = [];
  const exact = type !== 'ImplementationSpecific';
  if (!text.startsWith('/') && (exact || text !== '')) errors.push(invalid(at, text, 'must be an absolute path'));
  if (!exact) return errors;
  for (const part of forbiddenInPaths) {
    if (text.includes(part)) errors.push(invalid(at, text, `must not contain '${part}'`));
  }
  for (const end of forbiddenPathEnds) {
    if (text.endsWith(end)) errors.push(invalid(at, text, `cannot end with '${end}'`));
  }
  return errors;
}

function validatePath(path: HTTPIngressPath, at: string): FieldError[] {
  const { pathType } = path;
  if (pathType === undefined || pathType === null) return [required(`${at}.pathType`, 'pathType must be specified')];
  const errors = pathTypes.includes(pathType)
    ? validatePathText(pathType, path.path ?? '', `${at}.path`)
    : [notSupported(`${at}.pathType`, pathType, pathTypes)];
  return [...errors, ...validateBackend(path.backend, `${at}.backend`)];
}

function validateRule(rule: IngressRule, at: string): FieldError[] {
  const errors: FieldError[] = [];
  const host = rule.host ?? '';
  if (host !== '') {
    if (parseIp(host) !== undefined) errors.push(invalid(`${at}.host`, host, notAnAddress));
    errors.push(...hostName(`${at}.host`, host));
  }
  if (!rule.http) return errors;
  const paths = `${at}.http.paths`;
  if (!rule.http.paths?.length) errors.push(required(paths));
  return [...errors, ...each(rule.http.paths, paths, validatePath)];
}

const validateTls = (tls: IngressTLS, at: string): FieldError[] => [
  ...each(tls.hosts, `${at}.hosts`, (host, hostAt) => hostName(hostAt, host)),
  ...(tls.secretName ? dnsSubdomain(`${at}.secretName`, tls.secretName) : []),
];

function validateSpec({ spec }: Ingress): FieldError[] {
  const { rules, defaultBackend, tls, ingressClassName } = spec ?? {};
  const errors: FieldError[] = [];
  if (!rules?.length && !defaultBackend) {
    errors.push(invalid('spec', rules, 'either `defaultBackend` or `rules` must be specified'));
  }
  if (defaultBackend) errors.push(...validateBackend(defaultBackend, 'spec.defaultBackend'));
  errors.push(...each(rules, 'spec.rules', validateRule), ...each(tls, 'spec.tls', validateTls));
  if (ingressClassName !== undefined) errors.push(...dnsSubdomain('spec.ingressClassName', ingressClassName));
  return errors;
}

function validateIngress(ingress: Ingress): FieldError[] {
  const annotation = ingress.metadata?.annotations?.[ingressClassAnnotation];
  const name = ingress.spec?.ingressClassName;
  const errors = [...validateObjectMeta(ingress.metadata, true, nameIsDnsSubdomain), ...validateSpec(ingress)];
  if (annotation !== undefined && name !== undefined && annotation !== name) {
    const at = `annotations.${ingressClassAnnotation}`;
    errors.push(invalid(at, annotation, 'must match `ingressClassName` when both are specified'));
  }
  return errors;
}

const validateIngressUpdate = (ingress: Ingress): FieldError[] => [
  ...validateObjectMeta(ingress.metadata, true, nameIsDnsSubdomain),
  ...validateSpec(ingress),
];

function validateIngressStatusUpdate(ingress: Ingress, old: Ingress): FieldError[] {
  const known = new Set((old.status?.loadBalancer?.ingress ?? []).flatMap(({ ip }) => ip ?? []));
  return each(ingress.status?.loadBalancer?.ingress, 'status.loadBalancer.ingress', ({ ip, hostname }, at) => [
    ...(ip ? validateIp(ip, `${at}.ip`, known) : []),
    ...(hostname ? dnsSubdomain(`${at}.hostname`, hostname) : []),
    ...(hostname && parseIp(hostname) ? [invalid(`${at}.hostname`, hostname, notAnAddress)] : []),
  ]);
}

const hostsShownMax = 3;

function hosts(ingress: Ingress): string {
  const rules = ingress.spec?.rules ?? [];
  const shown: string[] = [];
  for (const { host } of rules) {
    if (shown.length === hostsShownMax) return `${shown.join(',')} + ${rules.length - hostsShownMax} more...`;
    if (host) shown.push(host);
  }
  return shown.join(',') || '*';
}

export const ingress = kind<Ingress>({
  group: 'networking.k8s.io',
  version: 'v1',
  plural: 'ingresses',
  storage: 'ingress',
  generationOf: ['spec'],
  validate: validateIngress,
  validateUpdate: validateIngressUpdate,
  validateStatusUpdate: validateIngressStatusUpdate,
  warnings(object, old) {
    const { metadata, spec } = object;
    const annotation = metadata?.annotations?.[ingressClassAnnotation];
    if (old !== undefined || annotation === undefined || spec?.ingressClassName !== undefined) return [];
    return [`annotation "${ingressClassAnnotation}" is deprecated, please use 'spec.ingressClassName' instead`];
  },
  prepareForCreate(object) {
    object.status = {};
  },
  columns: {
    cells: (object, nowMs) => [
      nameOf(object),
      object.spec?.ingressClassName ?? none,
      hosts(object),
      loadBalancerText(object.status?.loadBalancer?.ingress),
      object.spec?.tls?.length ? '80, 443' : '80',
      age(object, nowMs),
    ],
    texts: {
      Class: 'The name of the IngressClass resource that should be used for additional configuration',
      Hosts: 'Hosts that incoming requests are matched against before the ingress rule',
      Address: 'Address is a list containing ingress points for the load-balancer',
      Ports: 'Ports of TLS configurations that open',
    },
  },
});
