/** Finds the ready endpoints of a Service. */
import { serviceNameLabel } from '../../api/meta/annotations.ts';
import type { Service } from '../../api/types/core-v1.ts';
import type { Endpoint, EndpointSlice } from '../../api/types/discovery-v1.ts';
import { DialRefused, type Egress } from './egress.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';

export interface ReadyEndpoint {
  readonly endpoint: Endpoint;
  /** the port number that the EndpointSlice gives for the requested port name */
  readonly port: number;
}

/** Returns a Service's EndpointSlices. `all` holds the EndpointSlices of its namespace. */
export const slicesOf = (all: readonly KubeObject[], name: string): EndpointSlice[] =>
  all.filter(({ metadata }) => metadata?.labels?.[serviceNameLabel] === name) as unknown as EndpointSlice[];

/** Returns ready endpoints in the order of the slices. The name of an unnamed port is ''. */
export const readyEndpoints = (slices: readonly EndpointSlice[], portName: string): ReadyEndpoint[] =>
  slices.flatMap(({ endpoints, ports }) => {
    const port = ports?.find((each) => (each.name ?? '') === portName)?.port;
    if (port === undefined) return [];
    const ready = (endpoints ?? []).filter(({ conditions }) => conditions?.ready !== false);
    return ready.map((endpoint) => ({ endpoint, port }));
  });

export interface HostPort {
  readonly host: string;
  readonly port: number;
}

/**
 * Returns the first endpoint that we may connect to, searching from index `start` and wrapping around; undefined if
 * there are no endpoints. Throws a DialRefused if all are forbidden.
 */
export async function callableEndpoint(
  ready: readonly ReadyEndpoint[],
  namespace: string,
  egress: Egress,
  start = 0,
): Promise<HostPort | undefined> {
  let refusal: string | undefined;
  for (const { endpoint, port } of [...ready.slice(start), ...ready.slice(0, start)]) {
    const [host] = endpoint.addresses;
    if (host === undefined) continue;
    const why = await egress.refusalOf(endpoint, namespace);
    if (why === undefined) return { host, port };
    refusal ??= why;
  }
  if (refusal !== undefined) throw new DialRefused(refusal);
  return undefined;
}

/** Kubernetes calls a dual-stack Service at its first cluster IP, so its server may listen only in that IP family. */
export const inFirstFamily = (slices: readonly EndpointSlice[], { spec }: Service): EndpointSlice[] =>
  slices.filter(({ addressType }) => addressType !== spec?.ipFamilies?.[1]);
