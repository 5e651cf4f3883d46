/** Finds a ready endpoint of a Service, using this API server's cached Services and EndpointSlices. */
import { hostPort } from '../../base/net/host-port.ts';
import { systemRandom } from '../../base/random.ts';
import type { Service } from '../../api/types/core-v1.ts';
import type { ObjectStore } from '../objects/object-store.ts';
import type { Egress } from '../egress/egress.ts';
import {
  callableEndpoint,
  inFirstFamily,
  readyEndpoints,
  slicesOf,
  type ReadyEndpoint,
} from '../egress/service-endpoints.ts';
import type { RemoteService } from './remote-services.ts';

/**
 * Thrown if a Service has no usable endpoint. Carries the reason and message for the APIService's Available condition.
 */
export class NoEndpoint extends Error {
  override name = 'NoEndpoint';
  readonly reason: string;
  constructor(reason: string, message: string) {
    super(message);
    this.reason = reason;
  }
}

/**
 * Returns `host:port` of the ready endpoints at the indexes that `pick` returns. Throws NoEndpoint, or DialRefused if
 * `egress` forbids all ready endpoints.
 */
async function endpointsOf(
  store: ObjectStore,
  egress: Egress,
  { namespace, service: name, port }: RemoteService,
  pick: (ready: readonly ReadyEndpoint[]) => number[],
): Promise<string[]> {
  const service = (await store.get('', 'services', namespace, name)) as unknown as Service | undefined;
  if (service === undefined) {
    throw new NoEndpoint('ServiceNotFound', `service/${name} in "${namespace}" is not present`);
  }
  if (service.spec?.type === 'ExternalName') return [hostPort(service.spec.externalName ?? '', port)];
  const known = service.spec?.ports?.find((each) => each.port === port);
  if (known === undefined) {
    throw new NoEndpoint('ServicePortError', `service/${name} in "${namespace}" is not listening on port ${port}`);
  }
  const slices = slicesOf(await store.list('discovery.k8s.io', 'endpointslices', namespace), name);
  if (slices.length === 0) {
    const message = `cannot find endpointslices for service/${name} in "${namespace}"`;
    throw new NoEndpoint('EndpointsNotFound', message);
  }
  const portName = known.name ?? '';
  const ready = readyEndpoints(inFirstFamily(slices, service), portName);
  const chosen = await Promise.all(pick(ready).map((start) => callableEndpoint(ready, namespace, egress, start)));
  const hosts = chosen.flatMap((one) => (one ? hostPort(one.host, one.port) : []));
  if (hosts.length === 0) {
    const message = `endpointslices for service/${name} in "${namespace}" have no addresses with port name "${portName}"`;
    throw new NoEndpoint('MissingEndpoints', message);
  }
  return [...new Set(hosts)];
}

export async function randomEndpoint(store: ObjectStore, egress: Egress, remote: RemoteService): Promise<string> {
  const [host = ''] = await endpointsOf(store, egress, remote, ({ length }) => [systemRandom.below(length || 1)]);
  return host;
}

export const firstEndpoints = (
  store: ObjectStore,
  egress: Egress,
  remote: RemoteService,
  countMax: number,
): Promise<string[]> => endpointsOf(store, egress, remote, (ready) => [...ready.keys()].slice(0, countMax));
