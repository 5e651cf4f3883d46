/**
 * Finds the Service for an HTTP request, based on the request's Host header.
 *
 *     hello.default.localhost           →  Service hello, or the rules of Ingress hello
 *     9090.hello.default.localhost      →  port 9090 of the Service; a port's name works, too
 *     ingress.hello.default.localhost   →  the rules of Ingress hello, even if a Service has that name
 *     shop.localhost                    →  the Ingress with that host
 *     shop.example.com.localhost        →  the Ingress with the host shop.example.com
 *     shop.example.com                  →  the same
 *     localhost, 127.0.0.1              →  the Ingress rules that have no host
 */
import type { Service, ServicePort } from '../../../api/types/core-v1.ts';
import type { Ingress, IngressBackend } from '../../../api/types/networking-v1.ts';
import { keyOf } from '../../../client/types.ts';
import { aliasText } from '../services/unavailable-reason.ts';
import { httpsPortOf, portNamed, webPortOf } from '../services/web-port.ts';
import { hasTls, ingressBackend, namesHost, oldestFirst } from './ingress-backend.ts';

export interface NamedObjects {
  readonly services: readonly Service[];
  readonly ingresses: readonly Ingress[];
}

export interface ServiceRoute {
  readonly kind: 'service';
  readonly service: Service;
  readonly port: ServicePort;
  /** the Host that the backend expects, if it differs from the client's */
  readonly host?: string;
  /** the TLS server name (SNI), by which an ingress controller chooses the certificate */
  readonly serverName?: string;
}

export type NameRoute =
  | ServiceRoute
  /**
   * the Host header is neither a local name nor an Ingress host. This may be DNS rebinding: a website that points its
   * own domain at this machine
   */
  | { readonly kind: 'refused' }
  | { readonly kind: 'unknown' }
  | { readonly kind: 'nowhere'; readonly why: string };

const suffix = '.localhost';

/** Returns `hello.default.localhost` for `Hello.default.localhost:6444`. Empty for a malformed header. */
const hostName = (host = ''): string =>
  /^([a-z\d._*-]+?|\[::1\])\.?(?::\d{1,5})?$/i.exec(host)?.[1]?.toLowerCase() ?? '';

const isMachine = (name: string): boolean => /^(localhost|127(\.\d{1,3}){3}|\[::1\])$/.test(name);

/** Returns the name in a Host header if it is `localhost`, `*.localhost` or a loopback address, else undefined. */
export function localName(host: string | undefined): string | undefined {
  const name = hostName(host);
  return isMachine(name) || name.endsWith(suffix) ? name : undefined;
}

/** True if the host is plain localhost or a loopback address, as opposed to the name of a Service or an Ingress. */
export const isPlainLocalhost = (host: string | undefined): boolean => isMachine(hostName(host));

/**
 * True if the request has no Origin, or if its Origin is a local name or an Ingress host at `port`. Without this check,
 * other websites could use their visitors' browsers to reach Services.
 */
export function isLocalOrigin(origin: string | undefined, ingresses: readonly Ingress[], port: number): boolean {
  if (origin === undefined) return true;
  const host = /^https?:\/\/([^/]+)$/i.exec(origin)?.[1] ?? '';
  if (localName(host) !== undefined) return true;
  return host.endsWith(`:${port}`) && ingresses.some((ingress) => namesHost(ingress, hostName(host)));
}

const addressesOf = ({ status }: Ingress | Service): string[] =>
  (status?.loadBalancer?.ingress ?? []).flatMap(({ ip, hostname }) => ip ?? hostname ?? []);

/**
 * Finds the Service of an Ingress' controller, by the address that the controller writes into the Ingress' status. The
 * controller can take a minute to write it. Until then, this uses the address of another Ingress of the same class.
 */
function controllerOf({ spec, status }: Ingress, { services, ingresses }: NamedObjects): Service | undefined {
  const { ingressClassName } = spec ?? {};
  const ofClass = ingresses.filter((other) => ingressClassName && other.spec?.ingressClassName === ingressClassName);
  const addresses = [{ status }, ...oldestFirst(ofClass)].map(addressesOf).find(({ length }) => length > 0) ?? [];
  const owners = services.filter((service) => addressesOf(service).some((address) => addresses.includes(address)));
  return owners.length === 1 ? owners[0] : undefined;
}

function backendRoute(ingress: Ingress, { service: named }: IngressBackend, services: readonly Service[]): NameRoute {
  const nowhere = (why: string): NameRoute => ({ kind: 'nowhere', why: `Ingress ${keyOf(ingress)} ${why}` });
  if (named === undefined)
    return nowhere('routes to an object that is not a Service, which only an ingress controller can serve');
  const key = `${ingress.metadata?.namespace}/${named.name}`;
  const service = services.find((each) => keyOf(each) === key);
  if (service === undefined) return nowhere(`routes to Service ${key}, which does not exist`);
  const alias = aliasText(service);
  if (alias !== undefined) return { kind: 'nowhere', why: alias };
  const id = String(named.port?.name ?? named.port?.number ?? '');
  const port = portNamed(service, id);
  return port
    ? { kind: 'service', service, port }
    : nowhere(`routes to port ${id} of Service ${key}, which has no such port`);
}

function ingressRoute(ingresses: readonly Ingress[], host: string, path: string, objects: NamedObjects): NameRoute {
  const controller = ingresses.map((each) => controllerOf(each, objects)).find((service) => service !== undefined);
  // controllers redirect from HTTP to HTTPS if a host has TLS
  const isSecure = ingresses.some((each) => hasTls(each, host));
  const port = controller && ((isSecure ? httpsPortOf(controller) : undefined) ?? webPortOf(controller));
  if (controller && port)
    return { kind: 'service', service: controller, port, serverName: isMachine(host) ? 'localhost' : host };
  const found = ingressBackend(ingresses, host, path);
  if (found !== undefined) return backendRoute(found.ingress, found.backend, objects.services);
  const names = ingresses.map(keyOf).join(', ');
  return { kind: 'nowhere', why: `no rule of Ingress ${names} matches the path ${path}` };
}

/** Returns the first host in an Ingress' rules. Requests to `<ingress>.<namespace>.localhost` get this Host. */
const firstHostOf = ({ spec }: Ingress): string =>
  (spec?.rules?.find(({ host }) => host)?.host ?? '').toLowerCase().replace(/^\*/, 'any');

/**
 * Routes a request by the Ingress rules that have no host, and by default backends. A request that matches no rule goes
 * to the ingress controller, if there is one, because it may serve further paths.
 */
function hostlessRoute(name: string, path: string, objects: NamedObjects): NameRoute {
  const hostless = objects.ingresses.filter(
    ({ spec }) => spec?.defaultBackend ?? spec?.rules?.some(({ host }) => !host),
  );
  const matching = ingressBackend(hostless, name, path)?.ingress;
  const chosen = matching ?? oldestFirst(hostless).find((ingress) => controllerOf(ingress, objects));
  return chosen === undefined ? { kind: 'unknown' } : ingressRoute([chosen], name, path, objects);
}

/** `host` is the request's Host header. `path` has no query string. */
export function nameRoute(host: string | undefined, path: string, objects: NamedObjects): NameRoute {
  const { services, ingresses } = objects;
  const name = hostName(host);
  const ofHost = oldestFirst(ingresses.filter((ingress) => namesHost(ingress, name)));
  if (ofHost.length > 0) return ingressRoute(ofHost, name, path, objects);
  if (isMachine(name)) return hostlessRoute(name, path, objects);
  if (!name.endsWith(suffix)) return { kind: 'refused' };
  const inner = name.slice(0, -suffix.length);
  const labels = inner.split('.');
  const key = labels.slice(-2).toReversed().join('/');
  const service = services.find((each) => keyOf(each) === key);
  const nameOf = ({ metadata }: Ingress): string => `${metadata?.name}.${metadata?.namespace}`;
  // an Ingress' name may contain dots, so `v2.web` means the Service `web` only if that has a port `v2`
  const namesService = service && (labels.length === 2 || portNamed(service, labels.slice(0, -2).join('.')));
  const ingress = ingresses.find(
    (each) => inner === `ingress.${nameOf(each)}` || (inner === nameOf(each) && !namesService),
  );
  if (service !== undefined && ingress === undefined && labels.length <= 3) {
    const [id] = labels.slice(0, -2);
    const port = id === undefined ? webPortOf(service) : portNamed(service, id);
    if (port !== undefined) return { kind: 'service', service, port };
    const lack = `Service ${key} has no TCP port${id === undefined ? '' : ` ${id}`}`;
    return { kind: 'nowhere', why: aliasText(service) ?? lack };
  }
  const withHost = (route: NameRoute, own: string): NameRoute =>
    route.kind === 'service' && own !== '' ? { ...route, host: own } : route;
  if (ingress !== undefined) {
    const own = firstHostOf(ingress);
    return withHost(ingressRoute([ingress], own, path, objects), own);
  }
  const ofInner = oldestFirst(ingresses.filter((each) => namesHost(each, inner)));
  return ofInner.length === 0 ? { kind: 'unknown' } : withHost(ingressRoute(ofInner, inner, path, objects), inner);
}
