import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { createServer, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import type { Duplex } from 'node:stream';
import type { TLSSocket } from 'node:tls';
import t from 'tap';
import { sleep } from '../../base/clock.ts';
import { eventually } from '../../testing/eventually.ts';
import type { APIServiceCondition } from '../../api/types/apiregistration-v1.ts';
import { encodeForStore } from '../storage/stored-json.ts';
import type { EtcdClient } from '../storage/etcd-client.ts';
import { MemoryEtcd } from '../testing/memory-etcd.ts';
import { dialUpgrade } from '../../base/http/upgrade-tunnel.ts';
import { TestCa } from '../../testing/certificates.ts';
import { startTestServer, type TestServer } from '../../testing/api-server.ts';

t.setTimeout(300_000); // only catches a hang; busy machines are slow

const group = 'wardle.example.com';
const flunders = `/apis/${group}/v1alpha1/namespaces/default/flunders`;

interface Extension {
  readonly port: number;
  readonly asked: IncomingMessage[];
  fails: boolean;
  /** if true, the server sends an oversized discovery response */
  floods: boolean;
  /** if set, a discovery request from the client whose CN is `second` calls this function and gets no response */
  onSecond?: () => void;
  close(): void;
}

/** A tiny extension API server. It stores Flunders in memory, and accepts only the front proxy's certificate. */
async function startExtension(ca: TestCa, proxyCa: TestCa): Promise<Extension> {
  const asked: IncomingMessage[] = [];
  const stored = new Map<string, unknown>();
  const json = (value: unknown): string => JSON.stringify(value);
  const server: Server = createServer(
    {
      ...(await ca.issue('CN=extension', { names: ['ext.default.svc'] })),
      ca: proxyCa.cert,
      requestCert: true,
      rejectUnauthorized: false,
    },
    (request, response) => {
      const answer = (code: number, body: unknown): void => {
        response.writeHead(code, { 'content-type': 'application/json', 'x-extension': 'yes' });
        response.end(json(body));
      };
      // record only proxied client requests, not the API server's own discovery requests
      if (request.url?.startsWith(flunders) === true) asked.push(request);
      const [path = '', query = ''] = (request.url ?? '').split('?');
      if (extension.fails || !(request.socket as TLSSocket).authorized) return answer(500, {});
      if (path === `/apis/${group}/v1alpha1`) {
        const isSecond = (request.socket as TLSSocket).getPeerCertificate().subject.CN === 'second';
        if (isSecond && extension.onSecond) return extension.onSecond();
        if (extension.floods) {
          const more = (): void => {
            while (!response.destroyed && response.write(' '.repeat(64 * 1024)));
          };
          response.on('drain', more);
          return more();
        }
        const verbs = ['create', 'delete', 'get', 'list', 'watch'];
        const resource = {
          name: 'flunders',
          singularName: 'flunder',
          namespaced: true,
          kind: 'Flunder',
          verbs,
          shortNames: ['fl'],
        };
        const resources = [
          resource,
          { name: 'flunders/status', singularName: '', namespaced: true, kind: 'Flunder', verbs: ['get'] },
        ];
        return answer(200, { kind: 'APIResourceList', apiVersion: 'v1', groupVersion: `${group}/v1alpha1`, resources });
      }
      if (path === `/openapi/v3/apis/${group}/v1alpha1`) return answer(200, { openapi: '3.0.0' });
      const serverRelativeURL = `/openapi/v3/apis/${group}/v1alpha1?hash=AB`;
      if (path === '/openapi/v3') return answer(200, { paths: { [`apis/${group}/v1alpha1`]: { serverRelativeURL } } });
      if (query === 'redirect') return void response.writeHead(302, { location: '/elsewhere' }).end();
      if (query.includes('watch=')) {
        response.writeHead(200, { 'content-type': 'application/json' });
        response.write(`${json({ type: 'ADDED', object: { kind: 'Flunder' } })}\n`);
        return undefined;
      }
      if (request.method === 'GET') return answer(200, { kind: 'FlunderList', items: [...stored.values()] });
      let text = '';
      request.on('data', (chunk: Buffer) => (text += chunk.toString()));
      request.on('end', () => {
        stored.set(path, JSON.parse(text));
        answer(201, JSON.parse(text));
      });
      return undefined;
    },
  );
  server.on('upgrade', (request: IncomingMessage, socket: Duplex) => {
    asked.push(request);
    socket.on('error', () => {});
    if (request.url?.endsWith('/broken') === true) {
      socket.end('HTTP/1.1 400 Bad Request\r\ncontent-length: 100\r\n\r\nshort');
      return;
    }
    if (request.url?.endsWith('/console') !== true) {
      socket.end('HTTP/1.1 400 Bad Request\r\ncontent-type: text/plain\r\nconnection: close\r\n\r\nno console');
      return;
    }
    socket.write('HTTP/1.1 101 Switching Protocols\r\nconnection: Upgrade\r\nupgrade: echo\r\n\r\nwelcome, ');
    socket.pipe(socket);
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const extension: Extension = {
    port: (server.address() as AddressInfo).port,
    asked,
    fails: false,
    floods: false,
    close: () => {
      server.closeAllConnections();
      server.close();
    },
  };
  return extension;
}

const requestTimeoutMs = 3_000;
const services = '/apis/apiregistration.k8s.io/v1/apiservices';
const name = `v1alpha1.${group}`;

async function conditionOf({ admin }: TestServer): Promise<APIServiceCondition | undefined> {
  const { json } = await admin.request('GET', `${services}/${name}`);
  const { conditions } = (json['status'] ?? {}) as { conditions?: APIServiceCondition[] };
  return conditions?.find(({ type }) => type === 'Available');
}

const reasonIs = (server: TestServer, reason: string): Promise<void> =>
  eventually(`the reason is ${reason}`, async () => (await conditionOf(server))?.reason === reason);

/** Writes the EndpointSlice directly to the store, because the API refuses loopback addresses. */
async function publish(store: EtcdClient, port: number, ready: boolean, dead: string[] = []): Promise<void> {
  const metadata = { name: 'ext-1', namespace: 'default', uid: 'u', labels: { 'kubernetes.io/service-name': 'ext' } };
  const value = encodeForStore({
    kind: 'EndpointSlice',
    apiVersion: 'discovery.k8s.io/v1',
    metadata,
    addressType: 'IPv4',
    endpoints: [...dead, '127.0.0.1'].map((address) => ({ addresses: [address], conditions: { ready } })),
    ports: [{ name: '', port, protocol: 'TCP' }],
  });
  const key = '/registry/endpointslices/default/ext-1';
  await store.write({ guards: [], operations: [{ put: { key, value } }] });
}

void t.test('the API server aggregates an extension API server', async (t) => {
  const ca = await TestCa.make('CN=extension CA');
  const proxyCa = await TestCa.make('CN=front proxy CA');
  const extension = await startExtension(ca, proxyCa);
  t.teardown(() => extension.close());
  const etcd = new MemoryEtcd();
  const store = etcd.client();
  const proxyClient = await proxyCa.issue('CN=front-proxy');
  const requestHeader = {
    clientCa: proxyCa.cert,
    allowedNames: ['front-proxy'],
    usernameHeaders: ['X-Remote-User', 'X-Front-User'],
    uidHeaders: ['X-Remote-Uid'],
    groupHeaders: ['X-Remote-Group'],
    extraHeaderPrefixes: ['X-Remote-Extra-'],
  };
  const server = await startTestServer({ etcdClient: etcd.client(), proxyClient, requestHeader, requestTimeoutMs });
  t.teardown(() => server.stop());
  const { admin } = server;

  await t.test('built-in APIs have APIService objects too', async (t) => {
    await eventually('v1.apps exists', async () => (await admin.request('GET', `${services}/v1.apps`)).status === 200);
    const { json } = await admin.request('GET', `${services}/v1.apps`);
    t.hasStrict(json, {
      metadata: { labels: { 'kube-aggregator.kubernetes.io/automanaged': 'onstart' } },
      spec: { group: 'apps', version: 'v1', groupPriorityMinimum: 17_800, versionPriority: 15 },
      status: { conditions: [{ type: 'Available', status: 'True', reason: 'Local' }] },
    });
    t.equal((await admin.request('GET', `${services}/v1.`)).status, 200);
  });

  await t.test('extension API servers can read the trusted CA certificate', async (t) => {
    const path = '/api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication';
    t.match((await admin.request('GET', path)).json, {
      data: {
        'client-ca-file': server.ca.cert,
        'requestheader-client-ca-file': proxyCa.cert,
        'requestheader-allowed-names': '["front-proxy"]',
        'requestheader-username-headers': '["X-Remote-User","X-Front-User"]',
      },
    });
  });

  await t.test('the APIService reports each reason why the extension server is unavailable', async (t) => {
    const spec = {
      group,
      version: 'v1alpha1',
      service: { name: 'ext', namespace: 'default', port: 443 },
      caBundle: Buffer.from(ca.cert).toString('base64'),
      groupPriorityMinimum: 2000,
      versionPriority: 200,
    };
    t.equal((await admin.request('POST', services, { body: { metadata: { name }, spec } })).status, 201);
    await reasonIs(server, 'ServiceNotFound');
    t.match(await conditionOf(server), { status: /^False$/, message: 'service/ext in "default" is not present' });
    const unavailable = await admin.request('GET', flunders);
    t.equal(unavailable.status, 503);
    t.equal(unavailable.text, 'service unavailable\n');
    const service = { metadata: { name: 'ext' }, spec: { ports: [{ port: 443 }] } };
    t.equal((await admin.request('POST', '/api/v1/namespaces/default/services', { body: service })).status, 201);
    await reasonIs(server, 'EndpointsNotFound');
    await publish(store, extension.port, false);
    await reasonIs(server, 'MissingEndpoints');
    extension.fails = true;
    await publish(store, extension.port, true);
    await reasonIs(server, 'FailedDiscoveryCheck');
    extension.fails = false;
    for (let i = 0; i < 2; i++) {
      await publish(store, extension.port, false);
      await reasonIs(server, 'MissingEndpoints');
      await publish(store, extension.port, true, ['127.0.0.2', '127.0.0.3']);
      await eventually('the check ends', async () => (await conditionOf(server))?.reason !== 'MissingEndpoints');
      t.equal((await conditionOf(server))?.reason, 'Passed', 'one working endpoint is enough');
    }
    extension.floods = true;
    await publish(store, extension.port, false);
    await publish(store, extension.port, true);
    await eventually('the condition reports the oversized response', async () =>
      /longer than/.test((await conditionOf(server))?.message ?? ''),
    );
    extension.floods = false;
    await publish(store, extension.port, false);
    await publish(store, extension.port, true);
    await reasonIs(server, 'Passed');
    t.match(await conditionOf(server), { status: /^True$/, message: 'all checks passed', lastTransitionTime: String });
  });

  await t.test('the extension server receives authorized requests, with the user’s identity', async (t) => {
    extension.asked.length = 0;
    const body = { kind: 'Flunder', metadata: { name: 'a' } };
    const headers = {
      'x-remote-user': 'somebody',
      'x-remote-group': 'system:masters',
      'impersonate-user': 'jane',
      'impersonate-group': 'a,b',
    };
    const denied = await admin.request('POST', flunders, { body, headers });
    t.equal(denied.status, 403, 'the main API server authorizes the request first');
    t.equal(extension.asked.length, 0);
    const created = await admin.request('POST', `${flunders}?dryRun=All`, {
      body,
      headers: { 'x-remote-user': 'somebody', 'x-front-user': 'somebody' },
    });
    t.equal(created.status, 201);
    t.equal(created.headers.get('x-extension'), 'yes');
    t.strictSame(created.json, body);
    const [request] = extension.asked;
    t.equal(request?.url, `${flunders}?dryRun=All`);
    t.match(request?.headers, { 'x-remote-user': 'admin', 'x-remote-group': 'system:masters, system:authenticated' });
    t.notOk(request?.headers.authorization);
    t.notOk(request?.headers['x-front-user'], 'client-sent identity headers are not forwarded');
    t.strictSame((await admin.request('GET', flunders)).json, { kind: 'FlunderList', items: [body] });
  });

  await t.test('a redirect of the extension server does not reach the client', async (t) => {
    t.equal((await admin.request('GET', `${flunders}?redirect`)).status, 502);
  });

  await t.test('the APIService takes precedence over a CRD of the same group and version', async (t) => {
    const crds = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
    const versions = [
      { name: 'v1alpha1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } },
    ];
    const spec = { group, scope: 'Namespaced', names: { kind: 'Other', plural: 'others' }, versions };
    await admin.request('POST', crds, { body: { metadata: { name: `others.${group}` }, spec } });
    await eventually('the CRD is established', async () =>
      (await admin.request('GET', `${crds}/others.${group}`)).text.includes('InitialNamesAccepted'),
    );
    t.equal((await admin.request('GET', flunders)).json['kind'], 'FlunderList');
    await admin.request('DELETE', `${crds}/others.${group}`);
    await eventually(
      'the CRD is gone',
      async () => (await admin.request('GET', `${crds}/others.${group}`)).status === 404,
    );
  });

  await t.test('the deleted APIService of a CRD returns, but that of a built-in API does not', async (t) => {
    const versions = [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }];
    const spec = { group: 'example.org', scope: 'Cluster', names: { kind: 'Thing', plural: 'things' }, versions };
    const body = { metadata: { name: 'things.example.org' }, spec };
    await admin.request('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', { body });
    const exists = async (name: string) => (await admin.request('GET', `${services}/${name}`)).status === 200;
    await eventually('the APIService exists', () => exists('v1.example.org'));
    for (const name of ['v1.batch', 'v1.example.org']) await admin.request('DELETE', `${services}/${name}`);
    await eventually('the APIService is back', () => exists('v1.example.org'));
    t.equal(await exists('v1.batch'), false);
  });

  await t.test('non-ASCII user names reach the extension server', async (t) => {
    const jörg = await server.clientFor('O=system:masters,CN=jörg');
    extension.asked.length = 0;
    t.equal((await jörg.request('GET', flunders)).status, 200);
    const told = String(extension.asked[0]?.headers['x-remote-user']);
    t.equal(Buffer.from(told, 'latin1').toString(), 'jörg');
  });

  await t.test('watch events from the extension server are streamed to the client', async (t) => {
    const abort = new AbortController();
    const frames = admin.watch(`${flunders}?watch=1`, abort.signal);
    t.strictSame((await frames.next()).value, { type: 'ADDED', object: { kind: 'Flunder' } });
    abort.abort();
    await frames.next().catch(() => {});
  });

  await t.test('upgraded connections are forwarded to the extension server', async (t) => {
    const identity = await server.ca.issue('O=system:masters,CN=ada');
    const dial = (path: string): ReturnType<typeof dialUpgrade> =>
      dialUpgrade({
        url: new URL(`${server.url}${flunders}/a/${path}`),
        method: 'GET',
        headers: { connection: 'Upgrade', upgrade: 'echo', 'x-remote-user': 'somebody', 'x-front-user': 'somebody' },
        tls: { ca: server.ca.cert, ...identity },
        timeoutMs: 10_000,
      });
    extension.asked.length = 0;
    const answer = await dial('console');
    if (answer.kind !== 'upgraded') throw new Error(`answered ${answer.code}`);
    let text = answer.head.toString();
    answer.socket.on('data', (chunk: Buffer) => (text += chunk.toString()));
    answer.socket.write('ada');
    await eventually('the reply arrives', () => text === 'welcome, ada');
    await sleep(requestTimeoutMs * 2);
    answer.socket.write('!');
    await eventually('the connection outlives the request timeout', () => text === 'welcome, ada!');
    answer.socket.destroy();
    const [request] = extension.asked;
    t.equal(request?.headers['x-remote-user'], 'ada');
    t.notOk(request?.headers['x-front-user'], 'client-sent identity headers are not forwarded');
    t.ok((request?.socket as TLSSocket | undefined)?.authorized, 'the request has the front proxy certificate');

    const refused = await dial('nothing');
    if (refused.kind !== 'answered') throw new Error('upgraded');
    t.equal(refused.code, 400);
    t.equal((await refused.body.toArray()).join(''), 'no console');

    const broken = await dial('proxy/broken').catch(() => undefined);
    if (broken?.kind !== 'answered') return; // the connection was cut before the response headers arrived
    broken.body.on('error', () => {}).resume();
    await eventually('the client’s response also ends after the truncated body', () => broken.body.destroyed);
  });

  await t.test(
    'the APIService stays available if a second API server starts slowly and stops during its availability check',
    async (t) => {
      const read = async (): Promise<string> => (await admin.request('GET', `${services}/${name}`)).text;
      const before = await read();
      const asked = new Promise<void>((resolve) => (extension.onSecond = resolve));
      const etcdClient = etcd.client();
      etcdClient.range = async (request) => {
        if (request.key === '/registry/endpointslices/') await sleep(2_000);
        return store.range(request);
      };
      const second = await startTestServer({ etcdClient, proxyClient: await proxyCa.issue('CN=second') });
      await asked;
      await second.stop();
      t.equal(await read(), before);
    },
  );

  await t.test('the extension API appears in discovery and OpenAPI', async (t) => {
    const groups = (await admin.request('GET', '/apis')).json['groups'] as { name: string }[];
    t.hasStrict(
      groups.find((each) => each.name === group),
      { preferredVersion: { version: 'v1alpha1' } },
    );
    const accept = 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList';
    const { json } = await admin.request('GET', '/apis', { headers: { accept } });
    const found = (json['items'] as { metadata: { name: string } }[]).find(({ metadata }) => metadata.name === group);
    t.hasStrict(found, {
      versions: [
        { resources: [{ resource: 'flunders', shortNames: ['fl'], subresources: [{ subresource: 'status' }] }] },
      ],
    });
    t.match((await admin.request('GET', `/apis/${group}/v1alpha1`)).json, {
      resources: [{ name: /^flunders$/ }, Object],
    });
    const path = `apis/${group}/v1alpha1`;
    t.hasStrict((await admin.request('GET', '/openapi/v3')).json, {
      paths: { [path]: { serverRelativeURL: `/openapi/v3/${path}?hash=AB` } },
    });
    t.strictSame((await admin.request('GET', `/openapi/v3/${path}`)).json, { openapi: '3.0.0' });
  });

  await t.test(
    'the extension API is unavailable with the wrong caBundle, and disappears when its APIService is deleted',
    async (t) => {
      const { json } = await admin.request('GET', `${services}/${name}`);
      const spec = { ...(json['spec'] as object), caBundle: Buffer.from(proxyCa.cert).toString('base64') };
      t.equal((await admin.request('PUT', `${services}/${name}`, { body: { ...json, spec } })).status, 200);
      await reasonIs(server, 'FailedDiscoveryCheck');
      t.match((await conditionOf(server))?.message, /certificate/);
      t.equal((await admin.request('DELETE', `${services}/${name}`)).status, 200);
      await eventually(
        'the API is no longer served',
        async () => (await admin.request('GET', flunders)).status === 404,
      );
      await eventually('discovery no longer lists it', async () => {
        const groups = (await admin.request('GET', '/apis')).json['groups'] as { name: string }[];
        return !groups.some((each) => each.name === group);
      });
    },
  );
});
