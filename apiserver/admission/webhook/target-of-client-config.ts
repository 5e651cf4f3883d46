import { newNotFound } from '../../../api/meta/status.ts';
import type { ServiceReference, WebhookClientConfig } from '../../../api/types/admissionregistration-v1.ts';
import type { Service } from '../../../api/types/core-v1.ts';
import { systemRandom } from '../../../base/random.ts';
import type { Egress } from '../../egress/egress.ts';
import type { WebhookTarget } from '../../egress/webhook-client.ts';
import type { ObjectStore } from '../../objects/object-store.ts';
import {
  callableEndpoint,
  inFirstFamily,
  readyEndpoints,
  slicesOf,
  type HostPort,
} from '../../egress/service-endpoints.ts';
import { requestPath, requestUrl } from '../../egress/request-path.ts';

const portDefault = 443;

const identity = (): Readonly<Record<string, string>> => ({ 'user-agent': 'kube-apiserver-admission' });

/**
 * Resolves a Service to its external name or a random ready endpoint. A Service without EndpointSlices resolves to its
 * cluster IP. Throws if there is no address to call.
 */
const resolveService = async (
  { namespace, name, port = portDefault }: ServiceReference,
  store: ObjectStore,
  egress: Egress,
): Promise<HostPort> => {
  const found = (await store.get('', 'services', namespace, name)) as Service | undefined;
  if (found === undefined) throw newNotFound({ group: '', resource: 'services' }, name);
  const { type, externalName = '', ports = [], clusterIP } = found.spec ?? {};
  if (type === 'ExternalName') return { host: externalName, port };
  const servicePort = ports.find((candidate) => candidate.port === port);
  if (servicePort === undefined) throw new Error(`no service port ${port} found for service "${name}"`);
  const slices = slicesOf(await store.list('discovery.k8s.io', 'endpointslices', namespace), name);
  const ready = readyEndpoints(inFirstFamily(slices, found), servicePort.name ?? '');
  const endpoint = await callableEndpoint(ready, namespace, egress, systemRandom.below(ready.length || 1));
  if (endpoint !== undefined) return endpoint;
  if (slices.length > 0 || !clusterIP || clusterIP === 'None') {
    throw new Error(`no endpoints available for service "${name}"`);
  }
  return { host: clusterIP, port };
};

/** Returns the server that a webhook's `clientConfig` points to. Throws if there is none. */
export const targetOfClientConfig = async (
  config: WebhookClientConfig,
  store: ObjectStore,
  egress: Egress,
): Promise<WebhookTarget> => {
  const { service, url, caBundle } = config;
  const common = {
    identity,
    ...(caBundle && { ca: Buffer.from(caBundle, 'base64').toString('utf8') }),
  };
  if (service !== undefined) {
    const { name, namespace, path = '', port = portDefault } = service;
    const endpoint = await resolveService(service, store, egress);
    return { ...common, url: `https://${name}.${namespace}.svc:${port}${requestPath(path)}`, endpoint };
  }
  if (!url) throw new Error('webhook configuration must have either service or URL');
  return { ...common, url: requestUrl(url) };
};
