import t from 'tap';
import { silentLog } from '../base/log.ts';
import { eventually } from '../testing/eventually.ts';
import { freePort } from '../testing/ports.ts';
import type { KubeObject } from '../api/meta/kube-object.ts';
import { startApiServer } from './server.ts';
import { MemoryEtcd } from './testing/memory-etcd.ts';
import { TestCa } from '../testing/certificates.ts';
import { startTestServer } from '../testing/api-server.ts';
import type { RestClient } from '../client/rest-client.ts';

const configMaps = '/api/v1/namespaces/default/configmaps';
const services = '/api/v1/namespaces/default/services';
const mergePatch = 'application/merge-patch+json';

void t.test('two API servers on one store', async (t) => {
  const etcd = new MemoryEtcd();
  const one = await startTestServer({ etcdClient: etcd.client() });
  const two = await startTestServer({ etcdClient: etcd.client(), ca: one.ca, externalHostname: 'fd00::1' });
  t.teardown(async () => {
    await one.stop();
    await two.stop();
  });

  await t.test('a write acknowledged by one server is visible on the other at once', async (t) => {
    for (let i = 0; i < 20; i++) {
      const name = `c${i}`;
      t.equal((await one.admin.request('POST', configMaps, { body: { metadata: { name } } })).status, 201);
      const list = (await two.admin.request('GET', configMaps)).json as { items?: KubeObject[] };
      t.ok(list.items?.some((item) => item.metadata?.name === name));
    }
  });

  await t.test('discovery writes an IPv6 server address in brackets', async (t) => {
    const { json } = await two.admin.request('GET', '/api');
    t.match(json, { serverAddressByClientCIDRs: [{ serverAddress: /^\[fd00::1\]:\d+$/ }] });
  });

  await t.test('the ServiceCIDR of the default range is ready', async (t) => {
    const { status, json } = await two.admin.request('GET', '/apis/networking.k8s.io/v1/servicecidrs/kubernetes');
    t.equal(status, 200);
    t.hasStrict(json, {
      spec: { cidrs: ['10.96.0.0/16'] },
      status: { conditions: [{ type: 'Ready', status: 'True' }] },
    });
  });

  await t.test('no concurrent increment is lost', async (t) => {
    await one.admin.request('POST', configMaps, { body: { metadata: { name: 'n' }, data: { n: '0' } } });
    const increment = async (client: RestClient): Promise<void> => {
      for (;;) {
        const { json } = await client.request('GET', `${configMaps}/n`);
        const data = json['data'] as { n: string };
        const body = { ...json, data: { n: String(Number(data.n) + 1) } };
        if ((await client.request('PUT', `${configMaps}/n`, { body })).status === 200) return;
      }
    };
    await Promise.all(
      [one, two, one, two, one, two].map(async ({ admin }) => {
        for (let i = 0; i < 5; i++) await increment(admin);
      }),
    );
    const { json } = await one.admin.request('GET', `${configMaps}/n`);
    t.strictSame(json['data'], { n: '30' });
  });

  await t.test('patches without a resourceVersion never conflict', async (t) => {
    const patches = Array.from({ length: 20 }, (_, i) =>
      (i % 2 === 0 ? one : two).admin.request('PATCH', `${configMaps}/n`, {
        body: { data: { [`k${i}`]: 'v' } },
        contentType: mergePatch,
      }),
    );
    for (const { status } of await Promise.all(patches)) t.equal(status, 200);
    const { json } = await one.admin.request('GET', `${configMaps}/n`);
    t.equal(Object.keys(json['data'] as object).length, 21);
  });

  await t.test('cluster IPs and node ports are never allocated twice, and all are released', async (t) => {
    const made = await Promise.all(
      Array.from({ length: 30 }, (_, i) =>
        (i % 2 === 0 ? one : two).admin.request('POST', services, {
          body: { metadata: { name: `s${i}` }, spec: { type: 'NodePort', ports: [{ port: 80 }] } },
        }),
      ),
    );
    const specs = made.map(({ json }) => json['spec'] as { clusterIP: string; ports: { nodePort: number }[] });
    t.equal(new Set(specs.map((spec) => spec.clusterIP)).size, 30);
    t.equal(new Set(specs.map((spec) => spec.ports[0]?.nodePort)).size, 30);
    await Promise.all(made.map((_, i) => two.admin.request('DELETE', `${services}/s${i}`)));
    const left = await etcd.client().range({ key: '/registry/ipaddresses/', rangeEnd: '/registry/ipaddresses0' });
    t.strictSame(
      left.kvs.map((kv) => kv.key),
      ['/registry/ipaddresses/10.96.0.1'],
    );
    t.equal(
      (await etcd.client().range({ key: '/registry/servicenodeports/', rangeEnd: '/registry/servicenodeports0' }))
        .count,
      0,
    );
  });

  await t.test('the `kubernetes` Service lists both servers as endpoints, and drops one that stops', async (t) => {
    const path = '/api/v1/namespaces/default/endpoints/kubernetes';
    const ports = async (): Promise<number[]> => {
      const { json } = await one.admin.request('GET', path);
      return (json['subsets'] as { ports: { port: number }[] }[]).map((subset) => subset.ports[0]?.port ?? 0);
    };
    t.strictSame(new Set(await ports()), new Set([one.server.port, two.server.port]));
    await two.stop();
    t.strictSame(await ports(), [one.server.port]);
  });
});

void t.test('deletion', async (t) => {
  const server = await startTestServer();
  t.teardown(() => server.stop());
  const { admin } = server;
  const pods = '/api/v1/namespaces/default/pods';
  await admin.request('POST', '/api/v1/namespaces/default/serviceaccounts', {
    body: { metadata: { name: 'default' } },
  });
  await admin.request('POST', pods, {
    body: { metadata: { name: 'p' }, spec: { containers: [{ name: 'c', image: 'i' }] } },
  });

  await t.test('a bound pod stays after DELETE, until it is deleted with a grace period of 0', async (t) => {
    const binding = { metadata: { name: 'p' }, target: { kind: 'Node', name: 'n' } };
    const nominate = async () => {
      const { json } = await admin.request('GET', `${pods}/p`);
      return admin.request('PUT', `${pods}/p/status`, { body: { ...json, status: { nominatedNodeName: 'n' } } });
    };
    t.equal((await nominate()).status, 200);
    t.equal((await admin.request('POST', `${pods}/p/binding`, { body: binding })).status, 201);
    t.notMatch((await admin.request('GET', `${pods}/p`)).text, /"nominatedNodeName"/, 'binding ends the nomination');
    t.match((await nominate()).text, /may not be set on pods that are already bound to a node/);
    const again = await admin.request('POST', `${pods}/p/binding`, { body: binding });
    t.equal(again.status, 409);
    t.match(again.text, /pod p is already assigned to node \\"n\\"/);
    const far = await admin.request('DELETE', `${pods}/p?gracePeriodSeconds=999999999999&dryRun=All`);
    t.match(far.json.metadata?.deletionTimestamp, /^2\d{3}-/, 'clients can read the timestamp of any grace period');
    const marked = await admin.request('DELETE', `${pods}/p`);
    t.equal(marked.status, 200);
    t.equal(marked.json.metadata?.deletionGracePeriodSeconds, 30);
    t.equal((await admin.request('GET', `${pods}/p`)).status, 200);
    const gone = await admin.request('DELETE', `${pods}/p?gracePeriodSeconds=0`);
    t.equal(gone.status, 200);
    t.equal((await admin.request('GET', `${pods}/p`)).status, 404);
  });

  await t.test('watches see the deletion timestamp of a pod that is removed at once', async (t) => {
    const body = { metadata: { name: 'unbound' }, spec: { containers: [{ name: 'c', image: 'i' }] } };
    const since = (await admin.request('POST', pods, { body })).json.metadata?.resourceVersion ?? '';
    t.equal((await admin.request('DELETE', `${pods}/unbound`)).status, 200);
    t.equal((await admin.request('GET', `${pods}/unbound`)).status, 404);
    const watch = await admin.fetch('GET', `${pods}?watch=true&timeoutSeconds=1&resourceVersion=${since}`);
    t.match(await watch.text(), /"MODIFIED".*"deletionTimestamp".*\n.*"DELETED".*"deletionTimestamp"/);
  });

  await t.test('finalizers keep an object until they are removed', async (t) => {
    await admin.request('POST', configMaps, { body: { metadata: { name: 'f', finalizers: ['example.com/x'] } } });
    await admin.request('DELETE', `${configMaps}/f`);
    const held = await admin.request('GET', `${configMaps}/f`);
    t.ok(held.json.metadata?.deletionTimestamp);
    await admin.request('PATCH', `${configMaps}/f`, {
      body: { metadata: { finalizers: null } },
      contentType: mergePatch,
    });
    t.equal((await admin.request('GET', `${configMaps}/f`)).status, 404);
  });

  await t.test('a deleted namespace refuses new objects, and disappears after finalization', async (t) => {
    const namespaces = '/api/v1/namespaces';
    await admin.request('POST', namespaces, { body: { metadata: { name: 'n' } } });
    const marked = await admin.request('DELETE', `${namespaces}/n`);
    t.hasStrict(marked.json, { status: { phase: 'Terminating' } });
    const refused = await admin.request('POST', `${namespaces}/n/configmaps`, { body: { metadata: { name: 'x' } } });
    t.equal(refused.status, 403);
    t.match(refused.text, /because it is being terminated/);
    const body = { ...marked.json, spec: { finalizers: [] } };
    t.equal((await admin.request('PUT', `${namespaces}/n/finalize`, { body })).status, 200);
    t.equal((await admin.request('GET', `${namespaces}/n`)).status, 404);
    t.equal((await admin.request('DELETE', `${namespaces}/default`)).status, 403);
  });

  await t.test('deleting a collection removes the selected objects', async (t) => {
    for (const name of ['d1', 'd2']) {
      await admin.request('POST', configMaps, { body: { metadata: { name, labels: { d: 'd' } } } });
    }
    t.equal((await admin.request('DELETE', `${configMaps}?labelSelector=d`)).status, 200);
    t.strictSame((await admin.request('GET', `${configMaps}?labelSelector=d`)).json['items'], []);
  });
});

void t.test('bad requests', async (t) => {
  const server = await startTestServer();
  t.teardown(() => server.stop());
  const { admin } = server;

  await t.test('a body over 3 MiB is refused with 413', async (t) => {
    const body = { metadata: { name: 'big' }, data: { a: 'x'.repeat(3.5 * 1024 * 1024) } };
    const answer = await admin.request('POST', configMaps, { body });
    t.equal(answer.status, 413);
    t.match(answer.json, { reason: /^RequestEntityTooLarge$/, message: 'Request entity too large: limit is 3145728' });
  });

  await t.test('requests without credentials are refused', async (t) => {
    const anonymous = await server.clientFor(undefined);
    const answer = await anonymous.request('GET', configMaps);
    t.equal(answer.status, 401);
    t.hasStrict(answer.json, { kind: 'Status', reason: 'Unauthorized' });
    t.equal((await anonymous.request('GET', '/version')).status, 200);
  });

  await t.test('a user without permissions gets 403', async (t) => {
    const unknownUser = await server.clientFor('CN=jane');
    const answer = await unknownUser.request('GET', configMaps);
    t.equal(answer.status, 403);
    t.match(answer.json['message'], /User "jane" cannot list resource "configmaps"/);
  });

  const cases: [string, string, string, number, RegExp][] = [
    ['an unknown kind', 'GET', '/api/v1/namespaces/default/foos', 404, /could not find the requested resource/],
    ['a path with invalid percent-encoding', 'GET', '/api/v1/namespaces/%zz/pods', 400, /BadRequest/],
    ['an unsupported method', 'PUT', configMaps, 405, /MethodNotAllowed/],
    ['an unknown subresource', 'GET', `${configMaps}/x/status`, 404, /could not find the requested resource/],
    [
      'the log of a pod that does not exist',
      'GET',
      '/api/v1/namespaces/default/pods/x/log',
      404,
      /pods \\"x\\" not found/,
    ],
  ];
  for (const [name, method, path, status, text] of cases) {
    await t.test(name, async (t) => {
      const answer = await admin.request(method, path, method === 'PUT' ? { body: {} } : {});
      t.equal(answer.status, status);
      t.match(answer.text, text);
    });
  }
});

void t.test('an access review that is requested as a Table gets 406', async (t) => {
  const server = await startTestServer({ etcdClient: new MemoryEtcd().client() });
  t.teardown(() => server.stop());
  const { admin } = server;
  const path = '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews';
  const body = { spec: { nonResourceAttributes: { path: '/', verb: 'get' } } };
  const table = 'application/json;as=Table;v=v1;g=meta.k8s.io';
  t.hasStrict(await admin.request('POST', path, { body, headers: { accept: table } }), {
    status: 406,
    json: { reason: 'NotAcceptable' },
  });
  t.equal((await admin.request('POST', path, { body, headers: { accept: `${table},application/json` } })).status, 201);
});

void t.test('until its store is reachable, the server is not ready and responds with 503', async (t) => {
  const etcd = new MemoryEtcd();
  etcd.down = true;
  const server = await startTestServer({ etcdClient: etcd.client(), waitReady: false });
  t.teardown(() => server.stop());
  const { admin } = server;
  t.equal((await admin.request('GET', '/readyz')).status, 500, 'not ready');
  const answer = await admin.request('GET', configMaps);
  t.equal(answer.status, 503);
  t.equal(answer.headers.get('retry-after'), '1');
  t.hasStrict(answer.json, { kind: 'Status', reason: 'ServiceUnavailable' });
  etcd.down = false;
  await eventually('ready once the store responds', async () => (await admin.request('GET', '/readyz')).status === 200);
});

void t.test('a write that arrives while the caches are being filled waits for them', async (t) => {
  const client = new MemoryEtcd().client();
  const { promise: mayFill, resolve: fill } = Promise.withResolvers<void>();
  const range: typeof client.range = async (request) => {
    if (request.key.includes('/validatingwebhookconfigurations/')) await mayFill;
    return client.range(request);
  };
  const server = await startTestServer({ etcdClient: { ...client, range }, waitReady: false });
  t.teardown(() => server.stop());
  await server.admin.request('GET', '/api/v1/nodes');
  setTimeout(fill, 100);
  t.equal((await server.admin.request('POST', '/api/v1/nodes', { body: { metadata: { name: 'a' } } })).status, 201);
});

void t.test('stop ends watches and frees the port', async (t) => {
  const ca = await TestCa.make();
  const server = await startTestServer({ ca, securePort: await freePort() });
  const watch = server.admin.fetch('GET', `${configMaps}?watch=true`);
  const text = (await watch).text();
  const started = performance.now();
  await server.server.stop(20_000);
  t.ok(performance.now() - started < 10_000, 'stop did not wait for the watch to end by itself');
  t.equal(await text, '');
  const next = await startApiServer({
    etcdServers: [],
    etcdClient: new MemoryEtcd().client(),
    securePort: server.server.port,
    tls: await ca.issue('CN=kube-apiserver'),
    clientCa: ca.cert,
    log: silentLog,
  });
  await next.stop(100);
  await server.stop();
});

void t.test('starting on a port in use fails with EADDRINUSE', async (t) => {
  const server = await startTestServer();
  t.teardown(() => server.stop());
  await t.rejects(startTestServer({ securePort: server.server.port, etcdServers: ['http://127.0.0.1:1'] }), {
    message: `listen EADDRINUSE: address already in use 127.0.0.1:${server.server.port}`,
  });
});

void t.test('the default ServiceCIDR gets a second family, and ignores other changes of the flag', async (t) => {
  const etcd = new MemoryEtcd();
  const specAfterStart = async (...cidrs: string[]): Promise<unknown> => {
    const server = await startTestServer({ etcdClient: etcd.client(), serviceClusterIpRange: cidrs.join() });
    const { json } = await server.admin.request('GET', '/apis/networking.k8s.io/v1/servicecidrs/kubernetes');
    await server.stop();
    return json['spec'];
  };
  const ipv4 = '10.96.0.0/16';
  const ipv6 = 'fd00:10:96::/112';
  t.strictSame(await specAfterStart(ipv4), { cidrs: [ipv4] });
  t.strictSame(await specAfterStart('10.96.0.0/12', ipv6), { cidrs: [ipv4] });
  t.strictSame(await specAfterStart(ipv4, ipv6), { cidrs: [ipv4, ipv6] });
  t.strictSame(await specAfterStart(ipv4), { cidrs: [ipv4, ipv6] });
});
