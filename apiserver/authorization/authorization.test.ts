import t from 'tap';
import { Egress } from '../egress/egress.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import type { RequestInfo } from '../request/request-info.ts';
import type { User } from '../../api/meta/user.ts';
import { fakeContext, FakeStore, requestInfo } from '../testing/fake-context.ts';
import { createAuth } from '../auth.ts';
import { forbidden } from './authorization-stage.ts';
import { bootstrapObjects } from './bootstrap-policy.ts';
import { StoredPolicySource } from './policy-reader.ts';

const rbac = 'rbac.authorization.k8s.io';
const user = (name: string, ...groups: string[]): User => ({ name, groups: [...groups, 'system:authenticated'] });
const can = (verb: string, resource: string, more: Partial<RequestInfo> = {}): RequestInfo =>
  requestInfo({ verb, resource, ...more });
const path = (verb: string, text: string): RequestInfo => requestInfo({ verb, path: text });

const authOf = (store: FakeStore): ReturnType<typeof createAuth> =>
  createAuth({ store, egress: new Egress(), nowMs: () => 0, serves: () => true });

async function seededStore(): Promise<FakeStore> {
  const store = new FakeStore();
  for (const hook of authOf(store).hooks) await hook.run(store, new AbortController().signal);
  return store;
}

const manager = user('system:kube-controller-manager');
const scheduler = user('system:kube-scheduler');
const node = user('system:node:n1', 'system:nodes');
const inDefault = { namespace: 'default' };
const kubeSystem = { group: 'coordination.k8s.io', namespace: 'kube-system' };
const apps = { group: 'apps', namespace: 'default' };

const cases: [string, User, RequestInfo, boolean][] = [
  ['an administrator may do anything', user('a', 'system:masters'), can('delete', 'nodes', { name: 'n' }), true],
  ['authenticated users may use discovery', user('x'), path('get', '/apis/apps/v1'), true],
  [
    'authenticated users may review their own access',
    user('x'),
    can('create', 'selfsubjectaccessreviews', { group: 'authorization.k8s.io' }),
    true,
  ],
  ['authenticated users may not list pods', user('x'), can('list', 'pods', inDefault), false],
  [
    'anonymous users may check health',
    { name: 'system:anonymous', groups: ['system:unauthenticated'] },
    path('get', '/readyz'),
    true,
  ],
  [
    'anonymous users may not use discovery',
    { name: 'system:anonymous', groups: ['system:unauthenticated'] },
    path('get', '/apis'),
    false,
  ],
  ['authenticated users may not read metrics', user('x'), path('get', '/metrics'), false],
  [
    'the controller manager may update ReplicaSets',
    manager,
    can('update', 'replicasets', { ...apps, name: 'x' }),
    true,
  ],
  ['the controller manager may create pods', manager, can('create', 'pods', inDefault), true],
  [
    'the controller manager may update its lease',
    manager,
    can('update', 'leases', { ...kubeSystem, name: 'kube-controller-manager' }),
    true,
  ],
  [
    'the controller manager may create EndpointSlices',
    manager,
    can('create', 'endpointslices', { group: 'discovery.k8s.io', ...inDefault }),
    true,
  ],
  ['the controller manager may not create roles', manager, can('create', 'clusterroles', { group: rbac }), false],
  [
    'the scheduler may bind pods',
    scheduler,
    can('create', 'pods', { ...inDefault, subresource: 'binding', name: 'p' }),
    true,
  ],
  ['the scheduler may not create pods', scheduler, can('create', 'pods', inDefault), false],
  ['a node may write its own status', node, can('patch', 'nodes', { name: 'n1', subresource: 'status' }), true],
  ['a node may not read another Node', node, can('get', 'nodes', { name: 'n2' }), false],
  ['a node may not delete its own Node', node, can('delete', 'nodes', { name: 'n1' }), false],
  [
    'a node may renew its lease',
    node,
    can('update', 'leases', { group: 'coordination.k8s.io', namespace: 'kube-node-lease', name: 'n1' }),
    true,
  ],
  [
    'a node may not access other leases',
    node,
    can('update', 'leases', { group: 'coordination.k8s.io', namespace: 'kube-node-lease', name: 'n2' }),
    false,
  ],
  ['a node may not delete Services', node, can('delete', 'services', { ...inDefault, name: 's' }), false],
  ['a node user outside system:nodes is denied', user('system:node:n1'), can('get', 'nodes', { name: 'n1' }), false],
];

void t.test('the default RBAC policy applies before and after it is stored', async (t) => {
  for (const store of [new FakeStore(), await seededStore()]) {
    const { authorizer } = authOf(store);
    for (const [name, who, what, allowed] of cases) {
      t.equal((await authorizer.authorize(who, what)).allowed, allowed, name);
    }
  }
});

void t.test('a server that cannot read the policy yet does not fall back to the defaults', async (t) => {
  const store = await seededStore();
  const { authorizer } = authOf(store);
  store.list = () => Promise.reject(new Error('the cache is not filled yet'));
  for (const who of [manager, scheduler, user('x')]) {
    await t.rejects(async () => authorizer.authorize(who, can('list', 'pods', inDefault)), /not filled/, who.name);
  }
  t.equal((await authorizer.authorize(user('a', 'system:masters'), can('list', 'pods'))).allowed, true);
  t.equal((await authorizer.authorize(user('x'), path('get', '/readyz'))).allowed, true);
});

void t.test('deleting the binding cluster-admin before the first request does not revive the defaults', async (t) => {
  const store = new FakeStore();
  const { authorizer, hooks } = authOf(store);
  for (const hook of hooks) await hook.run(store, new AbortController().signal);
  store.objects.delete(`${rbac}/clusterrolebindings`);
  t.equal((await authorizer.authorize(manager, can('create', 'pods', inDefault))).allowed, false);
});

const binding = (
  kind: string,
  name: string,
  namespace: string,
  roleKind: string,
  role: string,
  subject: object,
): KubeObject => ({
  apiVersion: `${rbac}/v1`,
  kind,
  metadata: namespace === '' ? { name } : { name, namespace },
  roleRef: { apiGroup: rbac, kind: roleKind, name: role },
  subjects: [subject],
});

void t.test('the default RBAC policy applies while it is being stored', async (t) => {
  const store = new FakeStore();
  const { authorizer, hooks } = authOf(store);
  const ensure = store.ensure.bind(store);
  let refused = 0;
  store.ensure = async (...written): Promise<boolean> => {
    const done = await ensure(...written);
    if (!(await authorizer.authorize(manager, can('list', 'leases', kubeSystem))).allowed) refused++;
    return done;
  };
  for (const hook of hooks) await hook.run(store, new AbortController().signal);
  t.equal(refused, 0);
  t.equal(store.objects.get(`${rbac}/clusterrolebindings`)?.at(-1)?.metadata?.name, 'cluster-admin');
});

void t.test('stored roles and bindings determine access', async (t) => {
  const store = await seededStore();
  const { authorizer } = authOf(store);
  const rules = [
    { apiGroups: [''], resources: ['pods', '*/scale'], verbs: ['get'] },
    { apiGroups: [''], resources: ['configmaps'], resourceNames: ['one'], verbs: ['*'] },
  ];
  await store.ensure(rbac, 'roles', { kind: 'Role', metadata: { name: 'r', namespace: 'default' }, rules });
  const jane = { kind: 'User', name: 'jane' };
  await store.ensure(rbac, 'rolebindings', binding('RoleBinding', 'b', 'default', 'Role', 'r', jane));
  await store.ensure(
    rbac,
    'rolebindings',
    binding('RoleBinding', 'v', 'web', 'ClusterRole', 'view', { kind: 'ServiceAccount', name: 's' }),
  );
  await store.ensure(
    rbac,
    'clusterrolebindings',
    binding('ClusterRoleBinding', 'lost', '', 'ClusterRole', 'nope', { kind: 'User', name: 'joe' }),
  );
  for (const [name, role] of [
    ['a', 'nope'],
    ['b', 'nope'],
    ['c', 'gone'],
  ] as const) {
    await store.ensure(
      rbac,
      'clusterrolebindings',
      binding('ClusterRoleBinding', name, '', 'ClusterRole', role, { kind: 'User', name: 'jim' }),
    );
  }
  const account = user('system:serviceaccount:web:s');
  const stored: [string, User, RequestInfo, boolean, string][] = [
    [
      'a RoleBinding grants access in its namespace',
      user('jane'),
      can('get', 'pods', inDefault),
      true,
      'RBAC: allowed by RoleBinding "b/default" of Role "r" to User "jane"',
    ],
    ['no access in another namespace', user('jane'), can('get', 'pods', { namespace: 'web' }), false, ''],
    ['no access with another verb', user('jane'), can('list', 'pods', inDefault), false, ''],
    [
      'a rule for a resource does not cover its subresources',
      user('jane'),
      can('get', 'pods', { ...inDefault, subresource: 'log' }),
      false,
      '',
    ],
    [
      'a rule can cover one subresource of every resource',
      user('jane'),
      can('get', 'things', { ...inDefault, subresource: 'scale' }),
      true,
      'RBAC: allowed by RoleBinding "b/default" of Role "r" to User "jane"',
    ],
    [
      'a rule with resourceNames covers the named object',
      user('jane'),
      can('update', 'configmaps', { ...inDefault, name: 'one' }),
      true,
      'RBAC: allowed by RoleBinding "b/default" of Role "r" to User "jane"',
    ],
    ['no access to other objects', user('jane'), can('update', 'configmaps', { ...inDefault, name: 'two' }), false, ''],
    [
      'a service account gets the rules of an aggregated role through a RoleBinding',
      account,
      can('list', 'pods', { namespace: 'web' }),
      true,
      'RBAC: allowed by RoleBinding "v/web" of ClusterRole "view" to ServiceAccount "s/web"',
    ],
    [
      'a binding to a missing role grants nothing',
      user('joe'),
      can('get', 'pods', inDefault),
      false,
      'rbac: RBAC: clusterrole.rbac.authorization.k8s.io "nope" not found',
    ],
    [
      'each missing role is named once',
      user('jim'),
      can('get', 'pods', inDefault),
      false,
      `rbac: RBAC: [clusterrole.${rbac} "nope" not found, clusterrole.${rbac} "gone" not found]`,
    ],
  ];
  for (const [name, who, what, allowed, reason] of stored) {
    t.strictSame(await authorizer.authorize(who, what), { allowed, reason }, name);
  }
});

void t.test('the message of forbidden() names the user and the action as Kubernetes does', (t) => {
  const words: [RequestInfo, string][] = [
    [
      can('list', 'pods', inDefault),
      'pods is forbidden: User "x" cannot list resource "pods" in API group "" in the namespace "default"',
    ],
    [
      can('get', 'deployments', { ...apps, name: 'd', subresource: 'scale' }),
      'deployments.apps "d" is forbidden: User "x" cannot get resource "deployments/scale" in API group "apps" in the namespace "default"',
    ],
    [
      can('list', 'nodes'),
      'nodes is forbidden: User "x" cannot list resource "nodes" in API group "" at the cluster scope',
    ],
    [path('get', '/metrics'), 'forbidden: User "x" cannot get path "/metrics"'],
  ];
  for (const [info, message] of words) t.equal(forbidden(user('x'), info, '').message, message);
  t.equal(forbidden(user('x'), path('get', '/m'), 'why').message, 'forbidden: User "x" cannot get path "/m": why');
  t.end();
});

void t.test('seeding writes each default RBAC object once, and ClusterRoleBindings last', async (t) => {
  const store = await seededStore();
  const seeded = [...store.objects.values()].flat().length;
  const wanted = bootstrapObjects.length;
  t.equal(seeded, wanted);
  t.equal(
    [...store.objects.keys()].findIndex((key) => key.endsWith('clusterrolebindings')),
    3,
  );
  for (const hook of authOf(store).hooks) await hook.run(store, new AbortController().signal);
  t.equal([...store.objects.values()].flat().length, wanted, 'a second run changes nothing');
  t.notOk([...store.objects.values()].flat().some((o) => /openshift/.test(o.metadata?.name ?? '')));
});

void t.test('seeding adds missing rules to stored default roles, and keeps rules that users added', async (t) => {
  const store = await seededStore();
  const change = async (resource: string, name: string, edit: (object: KubeObject) => KubeObject): Promise<void> => {
    const found = (await store.get(rbac, resource, '', name)) ?? {};
    await store.update(rbac, resource, edit(structuredClone(found)));
  };
  const own = { apiGroups: ['example.com'], resources: ['widgets'], verbs: ['get'] };
  const reconciled = 'system:kube-scheduler';
  const optedOut = 'system:node-problem-detector';
  const before = (await store.get(rbac, 'clusterroles', '', reconciled))?.['rules'] as object[];
  await change('clusterroles', reconciled, (role) => ({ ...role, rules: [own, ...before.slice(2)] }));
  await change('clusterrolebindings', reconciled, (binding) => ({
    ...binding,
    metadata: { name: reconciled },
    subjects: [],
  }));
  const annotations = { 'rbac.authorization.kubernetes.io/autoupdate': 'false' };
  await change('clusterroles', optedOut, (role) => ({
    ...role,
    metadata: { ...role.metadata, annotations },
    rules: [],
  }));
  for (const hook of authOf(store).hooks) await hook.run(store, new AbortController().signal);
  t.strictSame((await store.get(rbac, 'clusterroles', '', reconciled))?.['rules'], [
    own,
    ...before.slice(2),
    ...before.slice(0, 2),
  ]);
  t.match(await store.get(rbac, 'clusterrolebindings', '', reconciled), { subjects: [{ name: reconciled }] });
  t.strictSame(
    (await store.get(rbac, 'clusterroles', '', optedOut))?.['rules'],
    [],
    'a role with autoupdate=false is not reconciled',
  );
});

void t.test('seeding adds no subjects to a default binding that now names another role', async (t) => {
  const store = await seededStore();
  const name = 'system:discovery';
  const roleRef = { apiGroup: rbac, kind: 'ClusterRole', name: 'cluster-admin' };
  const recreated = { metadata: { name }, roleRef, subjects: [{ apiGroup: rbac, kind: 'User', name: 'jane' }] };
  await store.update(rbac, 'clusterrolebindings', structuredClone(recreated));
  for (const hook of authOf(store).hooks) await hook.run(store, new AbortController().signal);
  t.strictSame(await store.get(rbac, 'clusterrolebindings', '', name), recreated);
});

void t.test('impersonation needs permission, and changes the user', async (t) => {
  const auth = authOf(await seededStore());
  const impersonate = auth.stages[1];
  const headers = { 'impersonate-user': 'jane', 'impersonate-group': 'dev, ops' };
  const ctx = fakeContext({ headers, user: user('admin', 'system:masters') });
  await impersonate?.(ctx, () => Promise.resolve());
  t.strictSame(ctx.user, { name: 'jane', groups: ['dev', 'ops', 'system:authenticated'] });
  await t.rejects(
    impersonate?.(fakeContext({ headers, user: user('x') }), () => Promise.resolve()) ?? Promise.resolve(),
    {
      code: 403,
      message:
        'users "jane" is forbidden: User "x" cannot impersonate resource "users" in API group "" at the cluster scope',
    },
  );
  const account = fakeContext({
    headers: { 'impersonate-user': 'system:serviceaccount:web:s' },
    user: user('admin', 'system:masters'),
  });
  await impersonate?.(account, () => Promise.resolve());
  t.strictSame(account.user?.groups, ['system:serviceaccounts', 'system:serviceaccounts:web', 'system:authenticated']);
  for (const name of ['system:serviceaccount:web:s:x', 'system:serviceaccount:web:', 'system:serviceaccount:web']) {
    const other = fakeContext({
      headers: { 'impersonate-user': name, 'impersonate-extra-%zz': 'v' },
      user: user('admin', 'system:masters'),
    });
    await impersonate?.(other, () => Promise.resolve());
    t.strictSame(other.user?.groups, ['system:authenticated'], `${name} is not a service account`);
    t.strictSame(other.user?.extra, { '%zz': ['v'] });
  }
});

void t.test('the review endpoints report the permissions and identity of a user', async (t) => {
  const auth = authOf(await seededStore());
  const review = (resource: string, spec: object, who: User, namespace?: string): Promise<KubeObject> => {
    const endpoint = auth.reviews.find((one) => one.resource === resource);
    if (endpoint === undefined) throw new Error(`no ${resource}`);
    return endpoint.create({ kind: 'x', spec, ...(namespace && { metadata: { namespace } }) }, who);
  };
  const resourceAttributes = { verb: 'list', resource: 'pods', namespace: 'default' };
  t.strictSame(
    (await review('selfsubjectaccessreviews', { resourceAttributes }, user('a', 'system:masters')))['status'],
    {
      allowed: true,
    },
  );
  t.strictSame((await review('selfsubjectaccessreviews', { resourceAttributes }, user('x')))['status'], {
    allowed: false,
  });
  t.strictSame(
    (await review('subjectaccessreviews', { resourceAttributes, user: 'system:kube-scheduler' }, user('x')))['status'],
    {
      allowed: true,
      reason:
        'RBAC: allowed by ClusterRoleBinding "system:kube-scheduler" of ClusterRole "system:kube-scheduler" to User "system:kube-scheduler"',
    },
  );
  t.hasStrict(await review('selfsubjectrulesreviews', { namespace: 'default' }, user('x')), {
    status: { incomplete: false, nonResourceRules: [{ verbs: ['get'] }] },
  });
  t.strictSame((await review('selfsubjectreviews', {}, user('x')))['status'], {
    userInfo: { username: 'x', groups: ['system:authenticated'] },
  });
  t.strictSame((await review('tokenreviews', { token: 'no' }, user('x')))['status'], {
    user: {},
    error: 'invalid bearer token',
  });
  await t.rejects(review('subjectaccessreviews', { resourceAttributes }, user('x')), { code: 422 }, 'no user or group');
  await t.rejects(review('selfsubjectaccessreviews', {}, user('x')), { code: 422 }, 'no attributes');
  await t.rejects(review('localsubjectaccessreviews', { resourceAttributes, user: 'x' }, user('x'), 'web'), {
    code: 422,
  });
});

void t.test('users cannot grant permissions that they lack', async (t) => {
  const store = await seededStore();
  const { escalationGuard } = authOf(store);
  const rules = [
    { apiGroups: ['', 'apps'], resources: ['pods', 'deployments'], verbs: ['get', 'list'] },
    { apiGroups: [rbac], resources: ['clusterroles'], resourceNames: ['view'], verbs: ['bind'] },
  ];
  await store.ensure(rbac, 'roles', { kind: 'Role', metadata: { name: 'dev', namespace: 'web' }, rules });
  const jane = { kind: 'User', name: 'jane' };
  await store.ensure(rbac, 'rolebindings', binding('RoleBinding', 'dev', 'web', 'Role', 'dev', jane));
  const roles = can('create', 'roles', { group: rbac, namespace: 'web' });
  const bindings = can('create', 'rolebindings', { group: rbac, namespace: 'web' });
  const role = (...verbs: string[]): KubeObject => ({
    metadata: { name: 'x' },
    rules: [{ apiGroups: [''], resources: ['pods'], verbs }],
  });
  const bind = (kind: string, name: string): KubeObject => binding('RoleBinding', 'x', 'web', kind, name, jane);
  const check = (info: RequestInfo, object: KubeObject, who = 'jane', previous?: KubeObject): Promise<void> =>
    escalationGuard.check(user(who), info, object, previous);
  await check(roles, role('get'));
  const strong = role('delete');
  const collected = { ...strong, metadata: { name: 'x', finalizers: ['a/b'], ownerReferences: [] } };
  await check(roles, collected, 'jane', strong);
  const labelled = { ...strong, metadata: { name: 'x', labels: { [`${rbac}/aggregate-to-view`]: 'true' } } };
  await t.rejects(check(roles, labelled, 'jane', strong), { code: 403 }, 'adding an aggregation label is a grant');
  await check(bindings, bind('Role', 'dev'));
  await check(bindings, bind('ClusterRole', 'view'));
  await escalationGuard.check(user('a', 'system:masters'), roles, role('*'));
  await check(can('create', 'pods', { namespace: 'web' }), role('*'));
  await t.rejects(check(roles, role('get', 'delete')), {
    code: 403,
    message:
      'roles.rbac.authorization.k8s.io "x" is forbidden: user "jane" (groups=["system:authenticated"]) is attempting to grant RBAC permissions not currently held:\n{APIGroups:[""], Resources:["pods"], Verbs:["delete"]}',
  });
  await t.rejects(check(roles, role('*')), { code: 403 }, 'holding individual verbs does not allow granting `*`');
  await t.rejects(check(bindings, bind('ClusterRole', 'cluster-admin')), { code: 403 });
  await t.rejects(check(bindings, bind('ClusterRole', 'nope')), {
    code: 404,
    message: `clusterroles.${rbac} "nope" not found`,
  });
});

void t.test('RBAC reads unrelated roles only after a role has changed', async (t) => {
  const store = await seededStore();
  let reads = 0;
  await store.ensure(rbac, 'clusterroles', {
    get metadata() {
      reads++;
      return { name: 'unrelated' };
    },
  });
  const policy = new StoredPolicySource(store);
  const before = (await policy.current().clusterRoleRules('view')) ?? [];
  reads = 0;
  await policy.current().clusterRoleRules('view');
  t.equal(reads, 0);

  const rules = [{ verbs: ['get'], apiGroups: ['example.com'], resources: ['widgets'] }];
  const labels = { [`${rbac}/aggregate-to-view`]: 'true' };
  await store.ensure(rbac, 'clusterroles', { metadata: { name: 'widgets', labels }, rules });
  t.strictSame(await policy.current().clusterRoleRules('view'), [...before, ...rules]);
});
