/** Administrators forbid `kubectl exec` with a webhook for the CONNECT operation. */
import { once } from 'node:events';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import type { Duplex } from 'node:stream';
import t from 'tap';
import { dialUpgrade } from '../../../base/http/upgrade-tunnel.ts';
import { eventually } from '../../../testing/eventually.ts';
import { install, patch, removeAll, setUp } from '../testing/webhook-server.ts';

void t.test('webhooks can deny CONNECT requests such as exec, and change their options', async (t) => {
  const setup = await setUp(t);
  const { server, hooks, ca } = setup;
  const { admin } = server;

  const asked: string[] = [];
  const kubelet = createServer(await ca.issue('CN=system:node:n'));
  kubelet.on('upgrade', ({ url = '' }, socket: Duplex) => {
    asked.push(url);
    socket.on('error', () => {});
    socket.end('HTTP/1.1 400 Bad Request\r\nconnection: close\r\n\r\nseen');
  });
  kubelet.listen(0, '127.0.0.1');
  await once(kubelet, 'listening');
  t.teardown(() => kubelet.close());
  const status = {
    addresses: [{ type: 'InternalIP', address: '127.0.0.1' }],
    daemonEndpoints: { kubeletEndpoint: { Port: (kubelet.address() as AddressInfo).port } },
  };
  await admin.request('POST', '/api/v1/nodes', { body: { metadata: { name: 'n' }, status } });
  const namespace = '/api/v1/namespaces/default';
  await admin.request('POST', `${namespace}/serviceaccounts`, { body: { metadata: { name: 'default' } } });
  const spec = { nodeName: 'n', containers: [{ name: 'c', image: 'i' }] };
  const made = await admin.request('POST', `${namespace}/pods`, { body: { metadata: { name: 'p' }, spec } });
  t.equal(made.status, 201, made.text);

  const identity = await ca.issue('O=system:masters,CN=ada');
  const connect = async (path: string): Promise<string> => {
    const answer = await dialUpgrade({
      url: new URL(`${server.url}${namespace}/pods/p/${path}`),
      method: 'POST',
      headers: { connection: 'Upgrade', upgrade: 'SPDY/3.1', 'x-stream-protocol-version': 'v4.channel.k8s.io' },
      tls: { ca: ca.cert, ...identity },
      timeoutMs: 20_000,
    });
    if (answer.kind === 'upgraded') throw new Error('upgraded');
    return `${answer.code} ${(await answer.body.toArray()).join('')}`;
  };
  const rules = [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CONNECT'], resources: ['pods/*'] }];

  hooks.at('/deny', () => ({ allowed: false, status: { message: 'no shells', code: 403 } }));
  await install(setup, 'validating', 'deny', { rules });
  const denied = /^403 .*denied the request: no shells/;
  await eventually('sh is denied', async () => denied.test(await connect('exec?command=sh&stdin=true&container=c')));
  t.match(hooks.seen.at(-1)?.review.request, {
    operation: 'CONNECT',
    kind: { group: '', version: 'v1', kind: /^PodExecOptions$/ },
    resource: { group: '', version: 'v1', resource: 'pods' },
    subResource: 'exec',
    name: /^p$/,
    namespace: 'default',
    userInfo: { username: 'ada' },
    object: { kind: /^PodExecOptions$/, apiVersion: 'v1', stdin: true, container: 'c', command: ['sh'] },
    options: null,
  });
  t.match(await connect('portforward?ports=80'), /^403 /);
  t.hasStrict(hooks.seen.at(-1)?.review.request, { kind: { kind: 'PodPortForwardOptions' }, object: { ports: [80] } });
  t.equal((await admin.request('GET', `${namespace}/pods/p:80/proxy/a/b`)).status, 403);
  t.hasStrict(hooks.seen.at(-1)?.review.request, { kind: { kind: 'PodProxyOptions' }, object: { path: '/a/b' } });
  t.equal((await admin.request('GET', `${namespace}/pods/p:80/proxy//%61%2Fb%20c`)).status, 403);
  t.hasStrict(hooks.seen.at(-1)?.review.request, { object: { path: '/a/b c' } }, 'the path is decoded');
  const heardBefore = asked.length;
  t.match(await connect('attach?stdout=true'), /^403 /);
  t.equal(asked.length, heardBefore, 'the denied request is not forwarded');
  await removeAll(setup);

  hooks.at('/change', () => patch({ op: 'replace', path: '/command/0', value: 'true' }));
  await install(setup, 'mutating', 'change', { rules });
  await eventually('the kubelet receives the changed command', async () => {
    t.match(await connect('exec?command=sh&stdout=true'), /^400 seen$|^403 /);
    return asked.at(-1) === '/exec/default/p/c?output=1&command=true';
  });
});
