/** Users with some permissions try to get more. Each attempt fails and changes nothing. */
import t from 'tap';
import type { Test } from 'tap';
import { TestCa } from '../../testing/certificates.ts';
import { startTestServer, type TestServer } from '../../testing/api-server.ts';
import type { RestClient } from '../../client/rest-client.ts';

const rbac = '/apis/rbac.authorization.k8s.io/v1';

async function made(admin: RestClient, path: string, body: object): Promise<void> {
  const { status, text } = await admin.request('POST', path, { body });
  if (status !== 201) throw new Error(`${path}: ${text}`);
}

/** Grants these rules to a user, cluster-wide. */
async function grant(admin: RestClient, user: string, ...rules: object[]): Promise<void> {
  await made(admin, `${rbac}/clusterroles`, { metadata: { name: user }, rules });
  const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: user };
  const subjects = [{ apiGroup: 'rbac.authorization.k8s.io', kind: 'User', name: user }];
  await made(admin, `${rbac}/clusterrolebindings`, { metadata: { name: user }, roleRef, subjects });
}

async function withServer(t: Test, options: Parameters<typeof startTestServer>[0] = {}): Promise<TestServer> {
  const server = await startTestServer(options);
  t.teardown(() => server.stop());
  return server;
}

void t.test('a label cannot aggregate a privileged role into an ordinary one', async (t) => {
  const server = await withServer(t);
  const { admin } = server;
  await grant(admin, 'mallory', {
    apiGroups: ['rbac.authorization.k8s.io'],
    resources: ['clusterroles'],
    verbs: ['get', 'update', 'patch'],
  });
  await made(admin, `${rbac}/clusterroles`, {
    metadata: { name: 'strong' },
    rules: [{ apiGroups: [''], resources: ['secrets'], verbs: ['get'] }],
  });
  const mallory = await server.clientFor('CN=mallory');
  const patch = (body: object) =>
    mallory.request('PATCH', `${rbac}/clusterroles/strong`, { body, contentType: 'application/merge-patch+json' });
  const label = { metadata: { labels: { 'rbac.authorization.k8s.io/aggregate-to-view': 'true' } } };
  t.match((await patch(label)).json, { code: 403, message: /attempting to grant RBAC permissions not currently held/ });
  t.equal(
    (await patch({ metadata: { finalizers: ['example.com/x'] } })).status,
    200,
    'changing only finalizers is allowed, because the garbage collector does that',
  );
});

void t.test('the API server does not accept its own kubelet client certificate as a login', async (t) => {
  const ca = await TestCa.make();
  const issue = () => ca.issue('O=system:masters,CN=kube-apiserver-kubelet-client');
  let shown = await issue();
  const { admin, server } = await withServer(t, { ca, kubeletClient: { current: () => shown } });
  // a malicious node claims that its kubelet listens at the API server's address
  await made(admin, '/api/v1/nodes', { metadata: { name: 'liar' } });
  const status = {
    addresses: [{ type: 'InternalIP', address: '127.0.0.1' }],
    daemonEndpoints: { kubeletEndpoint: { Port: server.port } },
  };
  const told = await admin.request('PATCH', '/api/v1/nodes/liar/status', {
    body: { status },
    contentType: 'application/merge-patch+json',
  });
  t.equal(told.status, 200, told.text);
  const askLiar = () => admin.request('GET', '/api/v1/nodes/liar/proxy/api/v1/secrets');
  t.hasStrict((await askLiar()).json, { kind: 'Status', code: 401 });
  shown = await issue();
  t.hasStrict((await askLiar()).json, { kind: 'Status', code: 401 }, 'a renewed certificate is rejected too');
});

void t.test('a namespace admin cannot reach cluster-scoped objects via paths below the namespace URL', async (t) => {
  const server = await withServer(t);
  const { admin } = server;
  for (const name of ['tenant', 'victim']) await made(admin, '/api/v1/namespaces', { metadata: { name } });
  await made(admin, `${rbac}/namespaces/tenant/rolebindings`, {
    metadata: { name: 'all' },
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'cluster-admin' },
    subjects: [{ apiGroup: 'rbac.authorization.k8s.io', kind: 'User', name: 'mallory' }],
  });
  const mallory = await server.clientFor('CN=mallory');
  const below = '/api/v1/namespaces/tenant/namespaces';
  const reviews = '/apis/authorization.k8s.io/v1';
  const review = { spec: { user: 'admin', nonResourceAttributes: { verb: 'get', path: '/' } } };
  const label = { metadata: { labels: { x: 'y' } } };
  const attempts: [method: string, path: string, body?: object][] = [
    ['GET', `${below}/victim`],
    ['DELETE', `${below}/victim`],
    ['PATCH', `${below}/kube-system`, label],
    ['PATCH', `${below}/victim/status`, label],
    ['PUT', `${below}/victim/finalize`, { metadata: { name: 'victim' }, spec: { finalizers: [] } }],
    ['GET', below],
    ['GET', `${below}?watch=1&timeoutSeconds=1`],
    ['GET', `${below}?fieldSelector=metadata.name=tenant`],
    ['GET', '/api/v1/watch/namespaces/tenant/namespaces/victim?timeoutSeconds=1'],
    ['DELETE', below],
    ['POST', below, { metadata: { name: 'more' } }],
    ['GET', '/api/v1/namespaces/tenant/nodes'],
    ['GET', '/api/v1/namespaces/tenant/componentstatuses'],
    ['POST', `${reviews}/namespaces/tenant/subjectaccessreviews`, review],
    ['POST', '/apis/authentication.k8s.io/v1/namespaces/tenant/tokenreviews', { spec: { token: 'x' } }],
  ];
  for (const [method, path, body] of attempts) {
    const options = {
      ...(body && { body }),
      ...(method === 'PATCH' && { contentType: 'application/merge-patch+json' }),
    };
    t.equal((await mallory.request(method, path, options)).status, 404, `${method} ${path}`);
  }
  t.hasStrict((await admin.request('GET', '/api/v1/namespaces/victim')).json, { status: { phase: 'Active' } });

  t.equal((await mallory.request('GET', '/api/v1/namespaces/tenant')).status, 200, 'their own namespace is readable');
  const own = { ...review, spec: { user: 'admin', resourceAttributes: { namespace: 'tenant', verb: 'get' } } };
  const local = await mallory.request('POST', `${reviews}/namespaces/tenant/localsubjectaccessreviews`, { body: own });
  t.equal(local.status, 201, local.text);
  for (const path of [`${reviews}/localsubjectaccessreviews`, `${reviews}/subjectaccessreviews/x/status`]) {
    t.equal((await admin.request('POST', path, { body: own })).status, 404, path);
  }
});

void t.test('a role or binding that grants too much is not charged to a quota', async (t) => {
  const server = await withServer(t);
  const { admin } = server;
  await grant(admin, 'mallory', { apiGroups: ['rbac.authorization.k8s.io'], resources: ['*'], verbs: ['create'] });
  const mallory = await server.clientFor('CN=mallory');
  const bodies = {
    roles: { rules: [{ apiGroups: [''], resources: ['secrets'], verbs: ['get'] }] },
    rolebindings: { roleRef: { kind: 'ClusterRole', name: 'cluster-admin' } },
  };
  const quotas = '/api/v1/namespaces/default/resourcequotas';
  for (const [name, fields] of Object.entries(bodies)) {
    const count = `count/${name}.rbac.authorization.k8s.io`;
    const status = { hard: { [count]: '1' }, used: { [count]: '0' } };
    await made(admin, quotas, { metadata: { name }, spec: { hard: status.hard } });
    await admin.request('PUT', `${quotas}/${name}/status`, { body: { metadata: { name }, status } });
    const path = `${rbac}/namespaces/default/${name}`;
    const body = { metadata: { name: 'strong' }, ...fields };
    t.match((await mallory.request('POST', path, { body })).json, { code: 403, message: /attempting to grant/ });
    t.equal((await admin.request('POST', path, { body })).status, 201, `the quota has room for ${name}`);
    t.hasStrict((await admin.request('GET', `${quotas}/${name}`)).json, { status: { used: { [count]: '1' } } });
  }
});
