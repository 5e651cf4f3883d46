import { get } from 'node:http';
import t from 'tap';
import { startTestServer } from '../../testing/api-server.ts';
import { silentLog } from '../../base/log.ts';
import { createKubeClient } from '../../client/kube-client.ts';
import { loadKubeconfig } from '../../client/kubeconfig.ts';
import { eventually } from '../../testing/eventually.ts';
import { freePorts } from '../../testing/ports.ts';
import { startServiceProxy } from './service-proxy.ts';

const answerOf = (port: number): Promise<{ code: number | undefined; text: string }> =>
  new Promise((resolve) => {
    const request = get({ port, host: '127.0.0.1' }, (response) => {
      let text = '';
      response.on('data', (chunk) => (text += String(chunk)));
      response.on('end', () => resolve({ code: response.statusCode, text }));
    });
    request.on('error', () => resolve({ code: undefined, text: '' }));
  });

void t.test('the proxy applies API changes, and rewrites all rules if the kernel refuses an update', async (t) => {
  const [healthPort = 0] = await freePorts(1);
  const server = await startTestServer({ serviceNodePorts: { first: healthPort, last: healthPort } });
  t.teardown(() => server.stop());
  const client = createKubeClient(loadKubeconfig(await server.kubeconfig()));
  t.teardown(() => client.close());
  const scripts: string[] = [];
  const tables = new Set<string>();
  let refusals = 0;
  let failuresLeft = 0;
  const run = async (script: string): Promise<string> => {
    if (failuresLeft-- > 0) throw new Error('cannot run nft');
    scripts.push(script);
    if (script.includes('10.244.1.9') && refusals++ === 0) throw new Error('nft: Error: no such chain');
    for (const [, verb, table = ''] of script.matchAll(/^(add|delete) table ip (\S+)$/gm)) {
      if (verb === 'add') tables.add(table);
      else tables.delete(table);
    }
    return [...tables].map((table) => `table ip ${table}\n`).join('');
  };
  const proxy = startServiceProxy({ client, nodeName: 'n', podCidrs: [], run, log: silentLog });
  t.teardown(() => proxy.stop());
  await proxy.started;
  const hasWritten = (pattern: RegExp) => (): boolean => scripts.some((script) => pattern.test(script));
  t.ok(hasWritten(/service-ips \{ 10\.96\.0\.1 \. tcp \. 443 : goto cluster\/default\/kubernetes\//)());

  const { admin } = server;
  const make = async (path: string, body: object): Promise<void> => {
    const answer = await admin.request('POST', path, { body });
    if (answer.status !== 201) throw new Error(answer.text);
  };
  const nodeInfo = { containerRuntimeVersion: 'kuorum-embedded://0.1.0-simulated' };
  await make('/api/v1/nodes', { metadata: { name: 'fake' }, status: { nodeInfo } });
  await make('/api/v1/namespaces/default/services', {
    metadata: { name: 'web' },
    spec: {
      type: 'LoadBalancer',
      externalTrafficPolicy: 'Local',
      allocateLoadBalancerNodePorts: false,
      ports: [{ port: 80 }],
    },
  });
  const pod = (address: string, nodeName: string): object => ({
    addresses: [address],
    nodeName,
    targetRef: { kind: 'Pod', namespace: 'default', name: 'p' },
  });
  const slices = '/apis/discovery.k8s.io/v1/namespaces/default/endpointslices';
  await eventually(
    'the health check reports no local endpoints',
    async () => (await answerOf(healthPort)).code === 503,
  );
  await make(slices, {
    metadata: { name: 'web-1', labels: { 'kubernetes.io/service-name': 'web' } },
    addressType: 'IPv4',
    ports: [{ name: '', port: 8080 }],
    endpoints: [pod('10.244.1.8', 'n'), pod('10.244.7.7', 'fake')],
  });
  await eventually('the rules use the local endpoint', hasWritten(/dnat to 10\.244\.1\.8:8080/));
  t.notOk(hasWritten(/10\.244\.7\.7/)(), 'the endpoint on the simulated node is not used');
  const health = await answerOf(healthPort);
  t.hasStrict([health.code, JSON.parse(health.text)], [200, { service: { name: 'web' }, localEndpoints: 1 }]);

  scripts.length = 0;
  const contentType = 'application/merge-patch+json';
  await admin.request('PATCH', `${slices}/web-1`, { contentType, body: { endpoints: [pod('10.244.1.9', 'n')] } });
  await eventually('all rules are rewritten into another table', hasWritten(/delete table ip kuorum-proxy-a/));
  t.ok(hasWritten(/add rule ip kuorum-proxy-b .* dnat to 10\.244\.1\.9:8080/)());

  const labels = { 'service.kubernetes.io/headless': '' };
  await admin.request('PATCH', `${slices}/web-1`, { contentType, body: { metadata: { labels } } });
  await eventually('a headless slice is ignored', async () => (await answerOf(healthPort)).code === 503);

  const web = '/api/v1/namespaces/default/services/web';
  const spec = { loadBalancerSourceRanges: ['10.95.0.0/24'] };
  await admin.request('PATCH', web, { contentType, body: { spec } });
  const loadBalancer = { ingress: [{ ip: '203.0.113.9' }] };
  await make('/api/v1/nodes', { metadata: { name: 'n' } });
  await admin.request('PATCH', `${web}/status`, { contentType, body: { status: { loadBalancer } } });
  await eventually('the rules have the source range', hasWritten(/saddr != \{ 10\.95\.0\.0\/24 \} drop/));
  const addresses = [{ type: 'InternalIP', address: '10.95.0.2' }];
  await admin.request('PATCH', '/api/v1/nodes/n/status', { contentType, body: { status: { addresses } } });
  await eventually('the rules follow the node’s address', hasWritten(/saddr != \{ 10\.95\.0\.0\/24, 203\.0\.113\.9/));

  await admin.request('PATCH', web, { contentType, body: { spec: { externalIPs: ['2001:db8::2'] } } });
  await eventually('the rules have the new address', hasWritten(/add element ip6 .*2001:db8::2/));
  failuresLeft = 2; // the update of the IPv4 table and its rewrite
  await admin.request('DELETE', web);
  await eventually('the retry removes the IPv6 rules, too', hasWritten(/delete element ip6 .*2001:db8::2/));
});
