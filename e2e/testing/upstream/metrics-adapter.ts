import { once } from 'node:events';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { encodeForStore } from '../../../apiserver/storage/stored-json.ts';
import type { EtcdClient } from '../../../apiserver/storage/etcd-client.ts';
import { eventually } from '../../../testing/eventually.ts';
import { TestCa } from '../../../testing/certificates.ts';
import type { RestClient } from '../../../client/rest-client.ts';

/** Response bodies, keyed by the request's path below `/apis/`, including its query. */
export type PreparedAnswers = Map<string, object>;

export interface MetricsAdapter {
  readonly port: number;
  close(): void;
}

interface Api {
  readonly group: string;
  readonly version: string;
  readonly resources: readonly object[];
}

const resource = (name: string, kind: string) => ({
  name,
  kind,
  namespaced: true,
  singularName: '',
  verbs: ['get', 'list'],
});
const apis: readonly Api[] = [
  { group: 'metrics.k8s.io', version: 'v1beta1', resources: [resource('pods', 'PodMetrics')] },
  { group: 'custom.metrics.k8s.io', version: 'v1beta2', resources: [resource('pods/requests', 'MetricValueList')] },
  { group: 'external.metrics.k8s.io', version: 'v1beta1', resources: [resource('jobs', 'ExternalMetricValueList')] },
];

/**
 * Starts a server for the three metrics APIs that stands in for an adapter such as prometheus-adapter.
 * It returns the responses that the test has prepared.
 */
export async function startMetricsAdapter(answers: PreparedAnswers): Promise<MetricsAdapter> {
  const lists = new Map<string, object>(
    apis.map(({ group, version, resources }) => {
      const groupVersion = `${group}/${version}`;
      return [groupVersion, { kind: 'APIResourceList', apiVersion: 'v1', groupVersion, resources }];
    }),
  );
  const certificate = await (await TestCa.make()).issue('CN=adapter', { names: ['adapter.default.svc'] });
  const server = createServer(certificate, ({ url = '' }, response) => {
    const path = decodeURIComponent(url).replace(/^\/apis\//, '');
    const found = lists.get(path) ?? answers.get(path.replace(/\?$/, ''));
    response.writeHead(found ? 200 : 404, { 'content-type': 'application/json' });
    response.end(JSON.stringify(found ?? { kind: 'Status', status: 'Failure', reason: 'NotFound', code: 404 }));
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  return {
    port: (server.address() as AddressInfo).port,
    close: () => {
      server.closeAllConnections();
      server.close();
    },
  };
}

/**
 * Registers the adapter as a Service of the cluster.
 * Its EndpointSlice is written directly to the store, because the API rejects loopback addresses.
 */
export async function registerAdapter(admin: RestClient, store: EtcdClient, port: number): Promise<void> {
  const service = { metadata: { name: 'adapter' }, spec: { ports: [{ port: 443 }] } };
  const created = await admin.request('POST', '/api/v1/namespaces/default/services', { body: service });
  if (created.status !== 201) throw new Error(created.text);
  const slice = encodeForStore({
    kind: 'EndpointSlice',
    apiVersion: 'discovery.k8s.io/v1',
    metadata: {
      name: 'adapter-1',
      namespace: 'default',
      uid: 'adapter',
      labels: { 'kubernetes.io/service-name': 'adapter' },
    },
    addressType: 'IPv4',
    endpoints: [{ addresses: ['127.0.0.1'], conditions: { ready: true } }],
    ports: [{ name: '', port, protocol: 'TCP' }],
  });
  const put = { key: '/registry/endpointslices/default/adapter-1', value: slice };
  await store.write({ guards: [], operations: [{ put }] });
  for (const { group, version } of apis) {
    const spec = {
      group,
      version,
      service: { name: 'adapter', namespace: 'default', port: 443 },
      insecureSkipTLSVerify: true,
      groupPriorityMinimum: 100,
      versionPriority: 100,
    };
    const body = { metadata: { name: `${version}.${group}` }, spec };
    const registered = await admin.request('POST', '/apis/apiregistration.k8s.io/v1/apiservices', { body });
    if (registered.status !== 201) throw new Error(registered.text);
  }
  await eventually('the APIs are available', async () => {
    const { text } = await admin.request('GET', '/apis');
    return apis.every(({ group }) => text.includes(group));
  });
}
