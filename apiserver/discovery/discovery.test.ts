import t from 'tap';
import { cronTabs, entriesOf } from '../testing/custom-definitions.ts';
import { apiResourceList } from './resource-lists.ts';
import { resources } from '../../api/schema/resources.ts';
import type { APIGroupDiscoveryList } from '../../api/types/apidiscovery-v2.ts';
import type { APIResourceList } from '../../api/types/meta-v1.ts';
import { fakeContext, type FakeReply } from '../testing/fake-context.ts';
import { parseAccept } from '../request/accept.ts';
import { discoveryRoutes, negotiate } from './discovery-routes.ts';

const kept = new Set([
  'pods',
  'nodes',
  'deployments',
  'events',
  'selfsubjectaccessreviews',
  'horizontalpodautoscalers',
]);
const served = resources.filter((resource) => kept.has(resource.resource));
const routes = discoveryRoutes({ served: () => served, serverAddress: '127.0.0.1:6443' });

async function ask(path: string, headers: Record<string, string> = {}, method = 'GET'): Promise<FakeReply> {
  const ctx = fakeContext({ path, headers, method });
  const found = routes.find(({ path: at, match }) => (match === 'exact' ? path === at : path.startsWith(at)));
  if (found === undefined) throw new Error(`no route for ${path}`);
  await found.handle(ctx);
  return ctx.reply;
}
const json = async (path: string): Promise<object> => JSON.parse((await ask(path)).body) as object;

const aggregated = 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList';
const aggregatedBeta = 'application/json;g=apidiscovery.k8s.io;v=v2beta1;as=APIGroupDiscoveryList';

void t.test('each path returns its unaggregated discovery document', async (t) => {
  t.strictSame(await json('/api'), {
    kind: 'APIVersions',
    versions: ['v1'],
    serverAddressByClientCIDRs: [{ clientCIDR: '0.0.0.0/0', serverAddress: '127.0.0.1:6443' }],
  });
  const apps = { groupVersion: 'apps/v1', version: 'v1' };
  t.strictSame(await json('/apis/apps'), {
    kind: 'APIGroup',
    apiVersion: 'v1',
    name: 'apps',
    versions: [apps],
    preferredVersion: apps,
  });
  t.match(await json('/apis'), { kind: /^APIGroupList$/, groups: [{ name: /^apps$/, versions: [apps] }] });
  const autoscaling = { groupVersion: 'autoscaling/v2', version: 'v2' };
  t.match(await json('/apis/autoscaling'), {
    versions: [autoscaling, { version: 'v1' }],
    preferredVersion: autoscaling,
  });
  const core = (await json('/api/v1')) as APIResourceList;
  t.strictSame(core.groupVersion, 'v1');
  const byName = new Map(core.resources.map((resource) => [resource.name, resource]));
  t.strictSame(byName.get('pods'), {
    name: 'pods',
    singularName: 'pod',
    namespaced: true,
    kind: 'Pod',
    verbs: ['create', 'delete', 'deletecollection', 'get', 'list', 'patch', 'update', 'watch'],
    shortNames: ['po'],
    categories: ['all'],
    storageVersionHash: 'xPOwRZ+Yhw8=',
  });
  t.hasStrict(byName.get('pods/eviction'), { singularName: '', group: 'policy', version: 'v1', kind: 'Eviction' });
  t.hasStrict(byName.get('nodes/status'), { namespaced: false, kind: 'Node' });
  t.notOk(byName.has('secrets'), 'resources that are not served are not listed');
  t.hasStrict(await json('/apis/authorization.k8s.io/v1'), {
    resources: [{ name: 'selfsubjectaccessreviews', verbs: ['create'] }],
  });
});

void t.test('all versions of a resource have the storageVersionHash of its storage version', async (t) => {
  const hashes: [path: string, resource: string, hash: string][] = [
    ['/apis/autoscaling/v1', 'horizontalpodautoscalers', 'qwQve8ut294='],
    ['/apis/autoscaling/v2', 'horizontalpodautoscalers', 'qwQve8ut294='],
    ['/api/v1', 'events', 'r2yiGXH7wu8='],
    ['/apis/events.k8s.io/v1', 'events', 'r2yiGXH7wu8='],
  ];
  for (const [path, resource, hash] of hashes) {
    const { resources } = (await json(path)) as APIResourceList;
    t.equal(resources.find(({ name }) => name === resource)?.storageVersionHash, hash, path);
  }
});

void t.test('an unknown group gets a plain-text 404, and an unknown path in a known group a Status', async (t) => {
  for (const path of ['/apis/apps/v2', '/api/v2', '/apis/apps/v1/x']) {
    await t.rejects(ask(path), { code: 404, message: 'the server could not find the requested resource' }, path);
  }
  for (const path of ['/apis/no.such', '/apis/no.such/v1']) {
    const reply = await ask(path);
    t.equal(reply.code, 404, path);
    t.equal(reply.body, '404 page not found\n', path);
  }
});

void t.test('a POST gets 404 for an unknown version and 405 for a discovery document', async (t) => {
  await t.rejects(ask('/apis/apps/v1beta9/deployments', {}, 'POST'), { code: 404 });
  await t.rejects(ask('/apis/apps/v1', {}, 'POST'), { code: 405 });
});

void t.test('aggregated discovery has the requested version and an ETag', async (t) => {
  const reply = await ask('/apis', { accept: `${aggregated},${aggregatedBeta},application/json` });
  t.equal(reply.contentType, aggregated);
  t.equal(reply.headers['vary'], 'Accept');
  const list = JSON.parse(reply.body) as APIGroupDiscoveryList;
  t.hasStrict(list, {
    kind: 'APIGroupDiscoveryList',
    apiVersion: 'apidiscovery.k8s.io/v2',
    items: [
      {
        metadata: { name: 'apps' },
        versions: [
          {
            version: 'v1',
            freshness: 'Current',
            resources: [
              {
                resource: 'deployments',
                responseKind: { group: 'apps', version: 'v1', kind: 'Deployment' },
                scope: 'Namespaced',
                singularResource: 'deployment',
                shortNames: ['deploy'],
                subresources: [
                  { subresource: 'scale', responseKind: { group: 'autoscaling', version: 'v1', kind: 'Scale' } },
                  { subresource: 'status', responseKind: { group: 'apps', version: 'v1', kind: 'Deployment' } },
                ],
              },
            ],
          },
        ],
      },
    ],
  });
  const again = await ask('/apis', { accept: aggregated, 'if-none-match': reply.headers['etag'] ?? '' });
  t.equal(again.code, 304);
  const beta = await ask('/api', { accept: aggregatedBeta });
  t.equal(beta.contentType, aggregatedBeta);
  t.hasStrict(JSON.parse(beta.body), {
    apiVersion: 'apidiscovery.k8s.io/v2beta1',
    items: [{ versions: [{ version: 'v1' }] }],
  });
});

const formats: [string, string | undefined, boolean, string | undefined][] = [
  ['no Accept header', undefined, true, 'plain'],
  ['a wildcard', '*/*', true, 'plain'],
  ['the first supported type', `${aggregatedBeta},${aggregated}`, true, 'v2beta1'],
  [
    'an aggregated version that we do not know',
    'application/json;g=apidiscovery.k8s.io;v=v9;as=APIGroupDiscoveryList,application/json',
    true,
    'plain',
  ],
  ['aggregated on a path that has no aggregated form', `${aggregated},application/json`, false, 'plain'],
  ['protobuf first', 'application/vnd.kubernetes.protobuf,application/json', true, 'plain'],
  ['protobuf only', 'application/vnd.kubernetes.protobuf', true, undefined],
  ['the type with the higher q value', `application/json;q=0.5,${aggregated};q=0.9`, true, 'v2'],
  ['a type excluded by q=0', 'application/json;q=0', true, undefined],
];

void t.test('negotiate chooses the preferred format that we support', (t) => {
  for (const [name, accept, hasAggregated, format] of formats) t.equal(negotiate(accept, hasAggregated), format, name);
  t.end();
});

void t.test('an Accept header without a supported format is refused', async (t) => {
  await t.rejects(ask('/apis', { accept: 'application/vnd.kubernetes.protobuf' }), { code: 406 });
});

void t.test('parseAccept reads parameters and returns at most 32 media types', (t) => {
  t.hasStrict(parseAccept('application/json; charset="utf-8"'), [
    { type: 'application/json', parameters: { charset: 'utf-8' } },
  ]);
  t.equal(parseAccept('a/b,'.repeat(1000)).length, 32);
  t.end();
});

void t.test('the storageVersionHash of a custom resource follows its storage version', (t) => {
  const hashOf = (version: string, stored: string): string | undefined => {
    const definition = cronTabs() as { spec: { versions: object[] } };
    const { spec } = definition;
    spec.versions = ['v1', 'v2'].map((name) => ({ ...spec.versions[0], name, storage: name === stored }));
    const infos = entriesOf(definition).entries.map(({ info }) => info);
    return apiResourceList(infos, 'stable.example.com', version)?.resources[0]?.storageVersionHash;
  };
  t.equal(hashOf('v2', 'v1'), hashOf('v1', 'v1'));
  t.not(hashOf('v1', 'v2'), hashOf('v1', 'v1'));
  t.end();
});
