/** Simulated pods have made-up addresses: no kind of request may make the API server connect to them. */
import t from 'tap';
import { eventually } from '../../testing/eventually.ts';
import { cronTabs, definitionsPath } from '../testing/custom-definitions.ts';
import { startTestServer, type TestServer } from '../../testing/api-server.ts';
import type { RestAnswer } from '../../client/rest-client.ts';

const namespace = '/api/v1/namespaces/default';
const isSimulated = /pod default\/hook is simulated/;

async function mustMake({ admin }: TestServer, path: string, body: object): Promise<RestAnswer> {
  const answer = await admin.request('POST', path, { body });
  if (answer.status !== 201) throw new Error(answer.text);
  return answer;
}

/** Creates a simulated node with the pod `hook` behind a Service. Returns the Service's cluster IP. */
async function runHook(server: TestServer): Promise<string> {
  const nodeInfo = { containerRuntimeVersion: 'kuorum-embedded://0.1.0-simulated' };
  const node = { metadata: { name: 'n' }, spec: { podCIDR: '10.244.1.0/24' }, status: { nodeInfo } };
  await mustMake(server, '/api/v1/nodes', node);
  await mustMake(server, `${namespace}/serviceaccounts`, { metadata: { name: 'default' } });
  const labels = { app: 'hook' };
  const spec = { nodeName: 'n', containers: [{ name: 'c', image: 'i' }] };
  await mustMake(server, `${namespace}/pods`, { metadata: { name: 'hook', labels }, spec });
  const status = { phase: 'Running', podIP: '10.244.1.7', podIPs: [{ ip: '10.244.1.7' }] };
  const contentType = 'application/merge-patch+json';
  await server.admin.request('PATCH', `${namespace}/pods/hook/status`, { body: { status }, contentType });
  const ports = [{ port: 443, targetPort: 8443 }];
  const service = await mustMake(server, `${namespace}/services`, { metadata: { name: 'hook' }, spec: { ports } });
  await mustMake(server, '/apis/discovery.k8s.io/v1/namespaces/default/endpointslices', {
    metadata: { name: 'hook-1', labels: { 'kubernetes.io/service-name': 'hook' } },
    addressType: 'IPv4',
    ports: [{ name: '', port: 8443 }],
    endpoints: [{ addresses: ['10.244.1.7'], targetRef: { kind: 'Pod', namespace: 'default', name: 'hook' } }],
  });
  return (service.json['spec'] as { clusterIP: string }).clusterIP;
}

void t.test('the API server never calls simulated pods', async (t) => {
  const server = await startTestServer();
  t.teardown(() => server.stop());
  const { admin } = server;
  const clusterIp = await runHook(server);
  const service = { namespace: 'default', name: 'hook' };
  const configurations = '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations';
  const tryWebhook = async (clientConfig: object, failurePolicy: string): Promise<RestAnswer> => {
    const rules = [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['configmaps'] }];
    const webhook = { name: 'a.example.com', admissionReviewVersions: ['v1'], sideEffects: 'None', rules };
    const webhooks = [{ ...webhook, clientConfig, failurePolicy }];
    await mustMake(server, configurations, { metadata: { name: 'a' }, webhooks });
    const create = (): Promise<RestAnswer> =>
      admin.request('POST', `${namespace}/configmaps?dryRun=All`, { body: { metadata: { name: 'a' } } });
    if (failurePolicy === 'Fail')
      await eventually('the webhook is in effect', async () => (await create()).status !== 201);
    const answer = await create();
    await admin.request('DELETE', `${configurations}/a`);
    await eventually('the webhook is gone', async () => (await create()).status === 201);
    return answer;
  };

  for (const [name, clientConfig, words] of [
    ['a Service', { service }, isSimulated],
    ['the address of the pod', { url: 'https://10.244.1.7:8443/x' }, isSimulated],
    ['the same address as IPv4-mapped IPv6', { url: 'https://[::ffff:10.244.1.7]:8443/x' }, isSimulated],
    ['the address of the Service', { url: `https://${clusterIp}/x` }, isSimulated],
    ['an address that no pod has yet', { url: 'https://10.244.1.8/x' }, /of node n, whose pods are simulated/],
    [
      'an address that no Service has',
      { url: 'https://10.96.77.77/x' },
      /is in the Service range, but no Service has it/,
    ],
  ] as const) {
    const refused = await tryWebhook(clientConfig, 'Fail');
    t.match(refused, { status: 500, json: { message: /^Internal error occurred: failed calling webhook / } }, name);
    t.match(refused.json['message'], words, name);
  }
  t.equal((await tryWebhook({ service }, 'Ignore')).status, 201, 'the failure policy applies as for any failed call');

  for (const path of ['pods/hook:8443', 'pods/https:hook:8443', 'services/hook:443', 'services/https:hook:443']) {
    t.match(await admin.request('GET', `${namespace}/${path}/proxy/x`), {
      status: 503,
      json: { message: /^error trying to reach service: pod default\/hook is simulated/ },
    });
  }

  const apiServices = '/apis/apiregistration.k8s.io/v1/apiservices';
  const api = { group: 'x.example.com', version: 'v1', groupPriorityMinimum: 100, versionPriority: 100 };
  const spec = { ...api, service, insecureSkipTLSVerify: true };
  await mustMake(server, apiServices, { metadata: { name: 'v1.x.example.com' }, spec });
  await eventually('the APIService reports the reason', async () =>
    isSimulated.test(JSON.stringify((await admin.request('GET', `${apiServices}/v1.x.example.com`)).json['status'])),
  );

  const definition = cronTabs();
  const { versions } = definition['spec'] as { versions: object[] };
  const second = { ...versions[0], name: 'v2', storage: false };
  const webhook = { clientConfig: { service }, conversionReviewVersions: ['v1'] };
  const converted = { ...(definition['spec'] as object), versions: [...versions, second] };
  const body = { ...definition, spec: { ...converted, conversion: { strategy: 'Webhook', webhook } } };
  await mustMake(server, definitionsPath, body);
  const crontabs = '/apis/stable.example.com/v1/namespaces/default/crontabs';
  const object = {
    apiVersion: 'stable.example.com/v1',
    kind: 'CronTab',
    metadata: { name: 'a' },
    spec: { image: 'i' },
  };
  const create = (): Promise<RestAnswer> => admin.request('POST', crontabs, { body: object });
  await eventually('CronTabs are served', async () => [201, 409].includes((await create()).status));
  await eventually('the call to the conversion webhook is refused', async () => {
    const { text } = await admin.request('GET', `${crontabs.replace('/v1/', '/v2/')}/a`);
    return /conversion webhook for .* failed: pod default\/hook is simulated/.test(text);
  });
});
