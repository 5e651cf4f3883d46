import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import t from 'tap';
import { execute, kuorumProgram } from '../../testing/local-cluster.ts';

t.setTimeout(120_000);

/** Makes `server` listen, and returns the path of a kubeconfig for it. */
async function kubeconfigOf(server: Server, folder: string): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const file = join(folder, 'kubeconfig');
  const config = {
    clusters: [{ name: 'c', cluster: { server: `http://127.0.0.1:${(server.address() as AddressInfo).port}` } }],
    users: [{ name: 'u', user: {} }],
    contexts: [{ name: 'c', context: { cluster: 'c', user: 'u' } }],
    'current-context': 'c',
  };
  writeFileSync(file, JSON.stringify(config));
  return file;
}

function kuorum(...words: string[]) {
  const { command, args, env } = kuorumProgram(words);
  return execute(command, args, { env });
}

void t.test('top shows the current usage to a user who may not list nodes', async (t) => {
  const items = [{ metadata: { name: 'web' }, containers: [{ usage: { cpu: '5m', memory: '7Mi' } }] }];
  const server = createServer(({ url }, answer) => {
    const isAllowed = url === '/apis/metrics.k8s.io/v1beta1/namespaces/default/pods';
    answer.writeHead(isAllowed ? 200 : 403, { 'content-type': 'application/json' });
    answer.end(JSON.stringify(isAllowed ? { items } : { kind: 'Status', message: 'nodes is forbidden' }));
  });
  t.teardown(() => void server.close());
  const file = await kubeconfigOf(server, t.testdir());
  t.match(await kuorum('top', 'pods', '--kubeconfig', file), { code: 0, stdout: /web +5m +5m +7Mi/ });
  t.match(await kuorum('top', 'nodes', '--kubeconfig', file), { code: 1, stderr: /forbidden/ });
});

void t.test('top and logs advise `kuorum up` if nothing listens', async (t) => {
  const server = createServer();
  const file = await kubeconfigOf(server, t.testdir());
  await once(server.close(), 'close');
  const advised = { code: 1, stderr: /ECONNREFUSED.*\n.*start it with `kuorum up`/ };
  t.match(await kuorum('top', 'pods', '--kubeconfig', file), advised);
  t.match(await kuorum('logs', 'web', '--kubeconfig', file), advised);
});

void t.test('top lists a pod that metrics.k8s.io knows, although the history of its node lacks it', async (t) => {
  const real = { namespace: 'default', pod: 'real', container: 'app', cpuCores: [0.1], memoryBytes: [0] };
  const simulated = { metadata: { name: 'simulated' }, containers: [{ usage: { cpu: '5m' } }] };
  const server = createServer(({ url = '' }, answer) => {
    const items = url === '/api/v1/nodes' ? [{ metadata: { name: 'n1' } }] : [simulated];
    answer.setHeader('content-type', 'application/json');
    answer.end(JSON.stringify(url.includes('usageHistory') ? { series: [real] } : { items }));
  });
  t.teardown(() => void server.close());
  const file = await kubeconfigOf(server, t.testdir());
  t.match(await kuorum('top', '--kubeconfig', file), { code: 0, stdout: /real +100m.*\nsimulated +5m/ });
});
