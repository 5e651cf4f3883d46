import t from 'tap';
import type { RestAnswer } from '../../../client/rest-client.ts';
import { cronTabs, definitionsPath, waitServed } from '../../testing/custom-definitions.ts';
import { configMapCreator, install, patch, removeAll, setUp, until } from '../testing/webhook-server.ts';

void t.test("a webhook's patch is decoded and defaulted for every kind of request", async (t) => {
  const setup = await setUp(t);
  const { hooks, server } = setup;
  const { admin } = server;
  const namespace = '/api/v1/namespaces/default';
  const metadata = { name: 'a' };
  const spec = { containers: [{ name: 'c', image: 'i' }] };
  await admin.request('POST', `${namespace}/serviceaccounts`, { body: { metadata: { name: 'default' } } });
  await admin.request('POST', `${namespace}/pods`, { body: { metadata, spec } });
  await admin.request('POST', definitionsPath, { body: cronTabs() });
  await waitServed(admin, 'crontabs.stable.example.com');
  const rules = [{ apiGroups: ['*'], apiVersions: ['*'], operations: ['*'], resources: ['pods/*', 'crontabs'] }];
  await install(setup, 'mutating', 'add', { rules });

  const send = (method: string, url: string, body: object, added: object): Promise<RestAnswer> => {
    hooks.at('/add', () => patch({ op: 'add', ...added }));
    return until(
      () => admin.request(method, `${url}?dryRun=All`, { body }),
      () => hooks.seen.length > 0,
    );
  };

  const debugged = { metadata, spec: { ...spec, ephemeralContainers: [{ name: 'debug', image: 'i' }] } };
  const env = [{ name: 'POD', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } }];
  const addEnv = { path: '/spec/ephemeralContainers/0/env', value: env };
  const withEnv = await send('PUT', `${namespace}/pods/a/ephemeralcontainers`, debugged, addEnv);
  t.hasStrict(withEnv.json, {
    spec: { ephemeralContainers: [{ env: [{ valueFrom: { fieldRef: { apiVersion: 'v1' } } }] }] },
  });

  const wrongType = { code: 500, message: /^Internal error occurred: json: cannot unmarshal number/ };
  const binding = { metadata, target: { name: 'n' } };
  const bound = await send('POST', `${namespace}/pods/a/binding`, binding, { path: '/target/name', value: 1 });
  t.match(bound.json, wrongType);

  const tab = { apiVersion: 'stable.example.com/v1', kind: 'CronTab', metadata, spec: {} };
  const tabs = '/apis/stable.example.com/v1/namespaces/default/crontabs';
  const labelled = await send('POST', tabs, tab, { path: '/metadata/labels', value: { a: 1 } });
  t.match(labelled.json, wrongType);
});

void t.test("a webhook's patch is read only after its verdict and its warnings", async (t) => {
  const setup = await setUp(t);
  const { hooks } = setup;
  const post = configMapCreator(setup);
  const encoded = (json: string): object => ({ patchType: 'JSONPatch', patch: Buffer.from(json).toString('base64') });
  const removal = encoded('[{"op":"remove","path":"/data"}]');
  const ignore = { failurePolicy: 'Ignore' };
  const beta = { admissionReviewVersions: ['v1beta1'] };
  const cases = [
    ['denial-with-broken-patch', ignore, { ...encoded('{}'), allowed: false }, 400],
    ['broken-patch', {}, encoded('{}'), 500],
    ['operation-is-text', ignore, encoded('["x"]'), 201],
    ['operation-is-list', ignore, encoded('[[]]'), 201],
    ['other-type', {}, { ...removal, patchType: 'MergePatch' }, 500],
    ['other-type-without-operations', {}, { ...encoded('[]'), patchType: 'jsonpatch' }, 201],
    ['other-type-in-beta', beta, { ...removal, patchType: 'MergePatch' }, 201],
  ] as const;
  for (const [name, settings, response, status] of cases) {
    hooks.at(`/${name}`, () => ({ allowed: true, warnings: ['w'], ...response }));
    await install(setup, 'mutating', name, settings);
    const answer = await until(
      () => post('a'),
      () => hooks.seen.some(({ path }) => path.startsWith(`/${name}?`)),
    );
    t.strictSame([answer.status, answer.headers.get('warning')], [status, '299 - "w"'], name);
    hooks.at(`/${name}`, () => ({ allowed: false }));
    await removeAll(setup);
  }
});

void t.test('a webhook that empties managedFields leaves the object without them', async (t) => {
  const setup = await setUp(t);
  setup.hooks.at('/strip', () => patch({ op: 'replace', path: '/metadata/managedFields', value: [] }));
  await install(setup, 'mutating', 'strip');
  const { text } = await until(
    () => configMapCreator(setup)('a'),
    () => setup.hooks.seen.length > 0,
  );
  t.match(text, /"name":"a"/);
  t.notMatch(text, /managedFields/);
});
