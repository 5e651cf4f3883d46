/** Finds the targets of pods/proxy, services/proxy and nodes/proxy. */
import { readyEndpoints, slicesOf } from '../egress/service-endpoints.ts';
import { lookup } from 'node:dns/promises';
import { BlockList, isIP, isIPv6 } from 'node:net';
import { messageOf } from '../../base/message-of.ts';
import { newBadRequest, newNotFound, newServiceUnavailable, type StatusError } from '../../api/meta/status.ts';
import type { Pod, Service } from '../../api/types/core-v1.ts';
import type { Endpoint } from '../../api/types/discovery-v1.ts';
import { hostPort } from '../../base/net/host-port.ts';
import { systemRandom } from '../../base/random.ts';
import { keyOf } from '../registry/resource-names.ts';
import { type ResourceRequest } from '../endpoints/resource-request.ts';
import { kubeletsOf, podOf } from './pod-log.ts';
import { pod } from '../../api/kinds/core/pod.ts';
import { endpointSlice } from '../../api/kinds/discovery/endpoint-slice.ts';

export interface ProxyTarget {
  readonly scheme: string;
  /** `host:port`, or just a host */
  readonly authority: string;
  /** true for kubelets: we present our client certificate to them, and verify theirs */
  readonly isKubelet: boolean;
}

interface Named {
  readonly scheme: string;
  readonly name: string;
  readonly port: string;
}

/** Parses `web`, `web:80`, `https:web:443` or `web:http`; undefined for other forms. */
export function splitName(id: string): Named | undefined {
  const parts = id.split(':');
  const [scheme = '', name = '', port = ''] = parts.length === 3 ? parts : ['', ...parts];
  if (parts.length > 3 || name === '' || !['', 'http', 'https'].includes(scheme)) return undefined;
  return { scheme: scheme === '' ? 'http' : scheme, name, port };
}

function named(kind: string, id: string): Named {
  const found = splitName(id);
  if (found === undefined) throw newBadRequest(`invalid ${kind} request ${JSON.stringify(id)}`);
  return found;
}

/** Refuses an invalid port number, because the port goes into a URL, where `80@elsewhere` would name another host. */
function checkPort(port: string): void {
  if (port !== '' && !(/^\d{1,5}$/.test(port) && Number(port) <= 65_535)) {
    throw newBadRequest(`invalid port ${JSON.stringify(port)}`);
  }
}

type Net = readonly [address: string, prefix: number];

function blockList(family: 'ipv4' | 'ipv6', nets: readonly Net[]): BlockList {
  const list = new BlockList();
  for (const [address, prefix] of nets) list.addSubnet(address, prefix, family);
  return list;
}

/** Addresses that pods never have: loopback, link-local (cloud metadata services), multicast and unspecified ones. */
const nonPodRanges = {
  ipv4: blockList('ipv4', [
    ['0.0.0.0', 8],
    ['127.0.0.0', 8],
    ['169.254.0.0', 16],
    ['224.0.0.0', 4],
    ['255.255.255.255', 32],
  ]),
  // the first three ranges can embed any IPv4 address; the first also contains ::1
  ipv6: blockList('ipv6', [
    ['::', 96],
    ['::ffff:0:0', 96],
    ['64:ff9b::', 96],
    ['fe80::', 10],
    ['ff00::', 8],
  ]),
};

/** False for addresses that a pod cannot have. An attacker could put one in a pod's status to reach another host. */
export function isPodAddress(address: string): boolean {
  if (isIP(address) === 0 || address.includes('%')) return false;
  const family = isIPv6(address) ? 'ipv6' : 'ipv4';
  return !nonPodRanges[family].check(address, family);
}

const unreachable = (why: string): StatusError => newServiceUnavailable(`error trying to reach service: ${why}`);

export async function podTarget(request: ResourceRequest): Promise<ProxyTarget> {
  const { ctx, services } = request;
  const { scheme, name, port } = named('pod', ctx.info.name);
  checkPort(port);
  const { spec, status } = await podOf(request, name);
  const declared = spec?.containers?.find(({ ports }) => (ports?.length ?? 0) > 0)?.ports?.[0]?.containerPort;
  const address = status?.podIPs?.[0]?.ip ?? status?.podIP ?? '';
  const targetRef = { kind: 'Pod', name, namespace: ctx.info.namespace };
  const refusal = address && (await services.egress.refusalOf({ addresses: [address], targetRef }, ctx.info.namespace));
  if (refusal) throw unreachable(refusal);
  if (!isPodAddress(address)) throw newBadRequest('address not allowed');
  const chosen = port === '' ? declared : port;
  const bare = isIPv6(address) ? `[${address}]` : address;
  return { scheme, authority: chosen === undefined ? bare : hostPort(address, chosen), isKubelet: false };
}

/** Returns the name of the requested port. Throws if `port` is a number that the Service does not list. */
async function portNameOf({ ctx, entry, storage }: ResourceRequest, name: string, port: string): Promise<string> {
  if (!/^[+-]?\d+$/.test(port)) return port;
  const found = await storage.store.read(keyOf(entry, storage.prefix, ctx.info.namespace, name));
  if (found === undefined) throw newNotFound({ group: '', resource: 'services' }, name);
  const { spec } = found.object as unknown as Service;
  const declared = spec?.ports?.find((each) => each.port === Number(port));
  if (declared === undefined) {
    throw newServiceUnavailable(`no service port ${Number(port)} found for service ${JSON.stringify(name)}`);
  }
  return declared.name ?? '';
}

/** True if the endpoint's addresses belong to the pod that it names. */
async function isOfPod({ ctx, services }: ResourceRequest, { addresses, targetRef }: Endpoint): Promise<boolean> {
  const { namespace } = ctx.info;
  if (targetRef?.kind !== 'Pod' || (targetRef.namespace ?? namespace) !== namespace) return false;
  const { store, prefix } = services.storageOf(pod);
  const found = await store.read(keyOf(pod, prefix, namespace, targetRef.name ?? ''));
  const { status } = (found?.object ?? {}) as unknown as Pod;
  const own = [status?.podIP, ...(status?.podIPs ?? []).map(({ ip }) => ip)];
  return own.includes(addresses[0] ?? '') && isPodAddress(addresses[0] ?? '');
}

export async function serviceTarget(request: ResourceRequest): Promise<ProxyTarget> {
  const { ctx, services } = request;
  const { scheme, name, port } = named('service', ctx.info.name);
  const portName = await portNameOf(request, name, port);
  const { store, prefix } = services.storageOf(endpointSlice);
  const all = [...store.cache.range(`${prefix}${ctx.info.namespace}/`)].map(({ object }) => object);
  const candidates = readyEndpoints(slicesOf(all, name), portName);
  // use the first valid endpoint, starting at a random index
  const from = systemRandom.below(Math.max(1, candidates.length));
  let refusal: string | undefined;
  for (const { endpoint, port: target } of [...candidates.slice(from), ...candidates.slice(0, from)]) {
    if (!(await isOfPod(request, endpoint))) continue;
    const why = await services.egress.refusalOf(endpoint, ctx.info.namespace);
    refusal ??= why;
    if (why !== undefined) continue;
    return { scheme, authority: hostPort(endpoint.addresses[0] ?? '', target), isKubelet: false };
  }
  if (refusal !== undefined) throw unreachable(refusal);
  throw newServiceUnavailable(`no endpoints available for service ${JSON.stringify(name)}`);
}

export async function nodeTarget(request: ResourceRequest): Promise<ProxyTarget> {
  const { scheme, name, port } = named('node', request.ctx.info.name);
  checkPort(port);
  const location = await kubeletsOf(request).locate(name);
  if (port === '' || port === String(location.port)) {
    return { scheme: 'https', authority: hostPort(location.host, location.port), isKubelet: true };
  }
  // Allow ports other than the kubelet's only if the node's address is not loopback, link-local or the like. Otherwise
  // clients could reach this machine's loopback ports.
  const addresses = await lookup(location.host, { all: true }).catch((error: unknown) => {
    throw newBadRequest(messageOf(error));
  });
  if (!addresses.every(({ address }) => isPodAddress(address))) throw newBadRequest('address not allowed');
  return { scheme, authority: hostPort(location.host, port), isKubelet: false };
}
