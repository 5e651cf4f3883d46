import t, { type Test } from 'tap';
import type { Pod } from '../../../api/types/core-v1.ts';
import type { DeleteOptions } from '../../../api/types/meta-v1.ts';
import { install, patch, setUp, until } from '../testing/webhook-server.ts';

const namespace = '/api/v1/namespaces/default';
const pods = `${namespace}/pods`;
const containers = [{ name: 'c', image: 'i' }];

/** Starts a server with the pods `bound` and `pending`, and with the webhook `/hook` for pods and namespaces. */
async function withHook(t: Test, sort: 'mutating' | 'validating'): ReturnType<typeof setUp> {
  const setup = await setUp(t);
  const { hooks, server } = setup;
  const create = (path: string, name: string, spec?: object) =>
    server.admin.request('POST', path, { body: { metadata: { name }, spec } });
  await create(`${namespace}/serviceaccounts`, 'default');
  await create(pods, 'bound', { containers, nodeName: 'n' });
  await create(pods, 'pending', { containers });
  hooks.at('/hook', () => ({ allowed: true }));
  const rules = [{ apiGroups: [''], apiVersions: ['v1'], operations: ['*'], resources: ['pods/*', 'namespaces'] }];
  await install(setup, sort, 'hook', { rules });
  await until(
    () => create('/api/v1/namespaces?dryRun=All', 'probe'),
    () => hooks.seen.length > 0,
  );
  return setup;
}

void t.test("a webhook sees the grace period that a pod's deletion will have", async (t) => {
  const { hooks, server } = await withHook(t, 'validating');
  const seenSeconds = async (path: string): Promise<number | undefined> => {
    await server.admin.request('DELETE', path);
    return (hooks.seen.at(-1)!.review.request['options'] as DeleteOptions).gracePeriodSeconds;
  };
  t.equal(await seenSeconds(`${pods}/bound?dryRun=All`), 30);
  t.equal(await seenSeconds(`${pods}/bound?dryRun=All&gracePeriodSeconds=-1`), 1);
  t.equal(await seenSeconds(`${pods}/pending?dryRun=All`), 0);
  t.equal(await seenSeconds(`${pods}?dryRun=All`), undefined, 'deletecollection shows the options as sent');
});

void t.test('a deletion that is under way is admitted again only if the request shortens it', async (t) => {
  const { hooks, server } = await withHook(t, 'validating');
  const remove = async (path: string): Promise<number> => (await server.admin.request('DELETE', path)).status;
  await server.admin.request('POST', '/api/v1/namespaces', { body: { metadata: { name: 'old' } } });
  await remove('/api/v1/namespaces/old');
  await remove(`${pods}/bound`);
  hooks.at('/hook', () => ({ allowed: false }));
  t.equal(await remove('/api/v1/namespaces/old'), 200);
  t.equal(await remove(`${pods}/bound`), 200);
  t.equal(await remove(`${pods}/bound?gracePeriodSeconds=40`), 200);
  t.equal(await remove(`${pods}/bound?gracePeriodSeconds=10`), 400);
});

void t.test('evictions and bindings are checked and carried out as a webhook has patched them', async (t) => {
  const { hooks, server } = await withHook(t, 'mutating');
  const post = async (name: string, subresource: string, added: object): Promise<Pod> => {
    hooks.at('/hook', () => patch({ op: 'add', ...added }));
    await server.admin.request('POST', `${pods}/${name}/${subresource}`, { body: { metadata: { name } } });
    return (await server.admin.request('GET', `${pods}/${name}`)).json;
  };
  const evicted = await post('bound', 'eviction', { path: '/deleteOptions', value: { gracePeriodSeconds: 77 } });
  t.equal(evicted.metadata?.deletionGracePeriodSeconds, 77);
  const bound = await post('pending', 'binding', { path: '/target', value: { name: 'm' } });
  t.equal(bound.spec?.nodeName, 'm');
});
