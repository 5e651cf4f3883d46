import t, { type Test } from 'tap';
import type { OwnerReference } from '../../../api/types/meta-v1.ts';
import { createKubeClient } from '../../../client/kube-client.ts';
import { apiVersionOf, secrets } from '../../../client/resources.ts';
import { FakeApiServer } from '../../../client/testing/fake-api-server.ts';
import { FakeStatus } from '../../../client/testing/fake-store.ts';
import type { KubeObject, ResourceRef } from '../../../client/types.ts';
import { eventually } from '../../../testing/eventually.ts';
import { startControllerManager } from '../controller-manager.ts';
import { log } from '../testing/cluster.ts';

const widgets = { group: 'example.com', version: 'v1', resource: 'widgets', kind: 'Widget', namespaced: true };
const definitions = {
  group: 'apiextensions.k8s.io',
  version: 'v1',
  resource: 'customresourcedefinitions',
  kind: 'CustomResourceDefinition',
  namespaced: false,
};
const apiServices = { ...definitions, group: 'apiregistration.k8s.io', resource: 'apiservices', kind: 'APIService' };
const path = '/apis/example.com/v1/widgets';

/** Starts a garbage collector. The Secret `top` owns a widget, which owns the Secret `leaf`. */
async function widgetCluster(test: Test, discoveryPeriodMs = 50) {
  const served: ResourceRef[] = [secrets, definitions, apiServices, widgets];
  const server = new FakeApiServer(served);
  const { store } = server;
  const create = (ref: ResourceRef, name: string, ...ownerReferences: OwnerReference[]): OwnerReference => {
    const uid = store.create(ref, 'default', { metadata: { name, ownerReferences } }).metadata?.uid ?? '';
    return { apiVersion: apiVersionOf(ref), kind: ref.kind, name, uid, blockOwnerDeletion: true };
  };
  const deleted = (name: string): Promise<unknown> =>
    eventually(`the Secret "${name}" is deleted`, () => !store.find(secrets, 'default', name));
  const widget = create(widgets, 'widget', create(secrets, 'top'));
  create(secrets, 'leaf', widget);
  create(secrets, 'lost', { ...widget, uid: 'no-such-uid' });
  const client = createKubeClient({ servers: [await server.listen()] });
  const controllers = ['garbage-collector-controller'];
  const settings = { discoveryPeriodMs };
  const manager = startControllerManager({ client, identity: 'm', leaderElect: false, controllers, settings, log });
  test.teardown(async () => {
    await manager.stop();
    await client.close();
    await server.close();
  });
  await deleted('lost');
  await eventually('widgets are watched', () => server.isWatched(path));
  return { served, server, store, create, deleted };
}

void t.test('an object that is deleted while its kind changes its version does not block its owner', async (t) => {
  const { served, server, store, deleted } = await widgetCluster(t);
  // the fake server has no objects in the new version
  served[3] = { ...widgets, version: 'v2' };
  await eventually('the old watch ends', () => !server.isWatched(path));
  store.delete(secrets, 'default', 'top', { propagationPolicy: 'Foreground' });
  await t.resolves(deleted('top'));
});

void t.test(
  'dependents stay while their owner’s kind is not served, and go if it returns without the owner',
  async (t) => {
    const { served, server, store, deleted } = await widgetCluster(t);
    served.pop();
    await eventually('the watch ends', () => !server.isWatched(path));
    store.delete(secrets, 'default', 'top', { propagationPolicy: 'Foreground' });
    await deleted('top');
    const discoveries = (): number => server.requests.filter((line) => line === 'GET /apis').length;
    const before = discoveries();
    await eventually('two more discoveries', () => discoveries() >= before + 2);
    t.ok(store.find(secrets, 'default', 'leaf'), 'the widget may still exist');
    store.delete(widgets, 'default', 'widget', undefined);
    served.push(widgets);
    await t.resolves(deleted('leaf'));
  },
);

void t.test('orphaning also frees a dependent whose kind is newer than the last discovery', async (t) => {
  const { served, store, create, deleted } = await widgetCluster(t, 3_600_000);
  const gadgets = { ...widgets, resource: 'gadgets', kind: 'Gadget' };
  served.push(gadgets);
  create(gadgets, 'gadget', create(secrets, 'owner'));
  store.delete(secrets, 'default', 'owner', { propagationPolicy: 'Orphan' });
  await deleted('owner');
  t.equal(store.get(gadgets, 'default', 'gadget').metadata?.ownerReferences, undefined);
});

void t.test('orphaning goes on after a failed discovery', async (t) => {
  const { server, store, deleted } = await widgetCluster(t, 3_600_000);
  let failures = 0;
  server.intercept = (_, path) =>
    path === '/apis' && failures++ === 0 ? new FakeStatus(500, 'InternalError', 'not now') : undefined;
  store.delete(secrets, 'default', 'top', { propagationPolicy: 'Orphan' });
  await t.resolves(deleted('top'));
});

void t.test('a foreground deletion waits for a dependent whose definition is newer than the discovery', async (t) => {
  const { served, store, create, deleted } = await widgetCluster(t, 3_600_000);
  const gadgets = { ...widgets, resource: 'gadgets', kind: 'Gadget' };
  served.push(gadgets);
  // the collector deletes this definition, which shows that it has seen it
  const lost = { apiVersion: apiVersionOf(definitions), kind: definitions.kind, name: 'none', uid: 'none' };
  store.create(definitions, '', { metadata: { name: 'gadgets.example.com', ownerReferences: [lost] } });
  await eventually('the definition is seen', () => !store.find(definitions, '', 'gadgets.example.com'));
  create(gadgets, 'gadget', create(secrets, 'owner'));
  store.delete(secrets, 'default', 'owner', { propagationPolicy: 'Foreground' });
  await deleted('owner');
  t.equal(store.find(gadgets, 'default', 'gadget'), undefined);
});

void t.test('orphaning waits for the dependents in an extension API that is down', async (t) => {
  const { served, server, store, deleted } = await widgetCluster(t);
  const spec = { service: { name: 'api' } };
  store.create(apiServices, '', { metadata: { name: 'v1.example.com' }, spec } as KubeObject);
  // the deletion of this widget shows that the collector has listed the widgets
  const lost = { apiVersion: 'v1', kind: 'Secret', name: 'none', uid: 'none' };
  store.create(widgets, 'default', { metadata: { name: 'lost', ownerReferences: [lost] } });
  await eventually('the widgets are listed', () => !store.find(widgets, 'default', 'lost'));
  let refusals = 0;
  served.pop();
  server.intercept = (_, asked) =>
    asked === `${path.replace('widgets', 'namespaces/default/widgets')}/widget` && ++refusals
      ? new FakeStatus(503, 'ServiceUnavailable', 'down')
      : undefined;
  store.delete(secrets, 'default', 'top', { propagationPolicy: 'Orphan' });
  await eventually('a try fails', () => refusals > 0 || !store.find(secrets, 'default', 'top'));
  t.ok(store.find(secrets, 'default', 'top'), 'the owner stays');
  served.push(widgets);
  server.intercept = () => undefined;
  await deleted('top');
  t.notOk(store.get(widgets, 'default', 'widget').metadata?.ownerReferences?.length);
});

void t.test('a foreground deletion ends while definitions keep changing', async (t) => {
  const { store, deleted } = await widgetCluster(t, 3_600_000);
  store.create(definitions, '', { metadata: { name: 'busy' } });
  let count = 0;
  const changing = setInterval(
    () => store.patch(definitions, '', 'busy', { metadata: { labels: { n: `${count++}` } } }, ''),
    10,
  );
  await eventually('a few changes', () => count > 5);
  store.delete(secrets, 'default', 'top', { propagationPolicy: 'Foreground' });
  await t.resolves(deleted('top').finally(() => clearInterval(changing)));
});
