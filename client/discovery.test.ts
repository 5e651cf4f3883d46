import t from 'tap';
import { discoverResources } from './discovery.ts';
import type { KubeClient } from './types.ts';

/** A fake client that responds by path and records the requested paths. */
function clientFor(answers: Readonly<Record<string, unknown>>): { client: KubeClient; paths: string[] } {
  const paths: string[] = [];
  const request = (_: string, path: string): Promise<unknown> => {
    paths.push(path);
    return path in answers ? Promise.resolve(answers[path]) : Promise.reject(new Error(`no ${path}`));
  };
  return { client: { request } as unknown as KubeClient, paths };
}

const pods = {
  group: '',
  version: 'v1',
  resource: 'pods',
  kind: 'Pod',
  namespaced: true,
  verbs: ['get'],
  aliases: ['pod', 'po'],
};
const shirts = {
  group: 'a.io',
  version: 'v2',
  resource: 'shirts',
  kind: 'Shirt',
  namespaced: false,
  verbs: ['list'],
  aliases: ['shirt'],
};

const described = ({ resource, kind, namespaced, verbs, aliases }: typeof pods): object => ({
  resource,
  responseKind: { kind },
  scope: namespaced ? 'Namespaced' : 'Cluster',
  singularResource: aliases[0],
  shortNames: aliases.slice(1),
  verbs,
});

const listed = ({ resource, kind, namespaced, verbs, aliases }: typeof pods) => ({
  resources: [
    { name: resource, kind, namespaced, verbs, singularName: aliases[0], shortNames: aliases.slice(1) },
    { name: `${resource}/status`, kind, namespaced, verbs },
  ],
});

void t.test('discoverResources reads aggregated discovery in two requests', async (t) => {
  const kind = 'APIGroupDiscoveryList';
  const { client, paths } = clientFor({
    '/api': { kind, items: [{ metadata: {}, versions: [{ version: 'v1', resources: [described(pods)] }] }] },
    '/apis': {
      kind,
      items: [
        {
          metadata: { name: 'a.io' },
          versions: [
            { version: 'v2', resources: [described(shirts)] },
            { version: 'v1', resources: [] },
          ],
        },
        { metadata: { name: 'b.io' }, versions: [{ version: 'v1', freshness: 'Stale' }] },
      ],
    },
  });
  const { resources, failures } = await discoverResources(client);
  t.strictSame(resources, [pods, shirts]);
  t.hasStrict(failures, [{ groupVersion: 'b.io/v1' }], 'a stale group version is reported as a failure');
  t.strictSame(paths, ['/apis', '/api']);
});

void t.test('discoverResources requests each group version if the server lacks aggregated discovery', async (t) => {
  const groups = [
    { name: 'a.io', versions: [{ groupVersion: 'a.io/v2', version: 'v2' }] },
    { name: 'b.io', versions: [{ groupVersion: 'b.io/v1', version: 'v1' }] },
  ];
  const { client } = clientFor({
    '/apis': { kind: 'APIGroupList', groups },
    '/api/v1': listed(pods),
    '/apis/a.io/v2': listed(shirts),
  });
  const { resources, failures } = await discoverResources(client);
  t.strictSame(resources, [pods, shirts]);
  t.strictSame(failures, [{ groupVersion: 'b.io/v1', message: 'no /apis/b.io/v1' }]);
});

void t.test('discoverResources takes each resource from the first version that has it', async (t) => {
  const hats = { ...shirts, version: 'v1', resource: 'hats', kind: 'Hat', aliases: ['hat'] };
  const socks = { ...shirts, version: 'v1alpha1', resource: 'socks', kind: 'Sock', aliases: ['sock'] };
  const kind = 'APIGroupDiscoveryList';
  const versions = [
    { version: 'v2', resources: [described(shirts), { resource: 'hats', subresources: [{ subresource: 'size' }] }] },
    { version: 'v1', resources: [shirts, hats].map(described) },
    { version: 'v1beta1', freshness: 'Stale' },
    { version: 'v1alpha1', resources: [hats, socks].map(described) },
  ];
  const named = (version: string) => ({ groupVersion: `a.io/${version}`, version });
  const all = (...served: (typeof pods)[]) => ({ resources: served.flatMap((each) => listed(each).resources) });
  const servers = {
    aggregated: { '/api': { kind }, '/apis': { kind, items: [{ metadata: { name: 'a.io' }, versions }] } },
    plain: {
      '/apis': {
        groups: [
          { name: 'a.io', preferredVersion: named('v2'), versions: ['v1', 'v2', 'v1beta1', 'v1alpha1'].map(named) },
        ],
      },
      '/api/v1': all(),
      '/apis/a.io/v2': all(shirts),
      '/apis/a.io/v1': all(shirts, hats),
      '/apis/a.io/v1alpha1': all(hats, socks),
    },
  };
  for (const [name, answers] of Object.entries(servers)) {
    const { resources, failures } = await discoverResources(clientFor(answers).client);
    t.strictSame(resources, [shirts, hats, socks], name);
    t.strictSame(
      failures.map(({ groupVersion }) => groupVersion),
      ['a.io/v1beta1'],
      name,
    );
  }
});
