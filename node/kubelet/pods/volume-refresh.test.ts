import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import t, { type Test } from 'tap';
import { sleep } from '../../../base/clock.ts';
import { configMaps, pods } from '../../../client/resources.ts';
import { eventually } from '../../../testing/eventually.ts';
import { startNode } from '../testing/node.ts';
import { UserNamespaces } from '../containers/user-namespaces.ts';

async function startPods(test: Test, ...names: string[]) {
  const node = await startNode(test, { volumeRefreshMs: 20 });
  const { store } = node.server;
  const metadata = { name: 'settings' };
  store.create(configMaps, 'default', { metadata, data: { a: '1' } } as object);
  const spec = {
    terminationGracePeriodSeconds: 600,
    containers: [{ name: 'c', image: 'app', volumeMounts: [{ name: 'v', mountPath: '/v' }] }],
    volumes: [{ name: 'v', configMap: { name: 'settings', items: [{ key: 'a', path: 'a' }] } }],
  };
  const uids = names.map((name) => node.create(name, spec, { 'kuorum.dev/simulate': 'term=ignore' }).metadata?.uid);
  await eventually('the pods run', () => names.every((name) => node.phase(name) === 'Running'));
  const folderOf = (name: string): string => join(node.dataDir, 'pods', uids[names.indexOf(name)] ?? '');
  return {
    ...node,
    folderOf,
    setData: (data: object) => store.update(configMaps, 'default', 'settings', { metadata, data } as object, ''),
    valueIn: (name: string) => readFileSync(join(folderOf(name), 'volumes/v/a'), 'utf8'),
  };
}

void t.test('the volumes of a terminating pod are still refreshed, and a failure records an event', async (t) => {
  const { server, setData, valueIn, events } = await startPods(t, 'a');
  server.store.delete(pods, 'default', 'a', { gracePeriodSeconds: 600 });
  await eventually('the pod terminates', () => events().some(({ reason }) => reason === 'Killing'));
  setData({ a: '2' });
  await eventually('the file has the new content', () => valueIn('a') === '2');
  setData({ renamed: '3' });
  await eventually('an event', () => events().some(({ reason }) => reason === 'FailedVolumeRefresh'));
  t.match(events().find(({ reason }) => reason === 'FailedVolumeRefresh')?.message, /volume "v" : .*\ba\b/);
  t.equal(valueIn('a'), '2');
});

void t.test('a hanging refresh blocks no other pod, but delays the removal of its own pod’s folder', async (t) => {
  const { server, setData, valueIn, folderOf } = await startPods(t, 'a', 'b');
  const { promise: hanging, resolve: release } = Promise.withResolvers<void>();
  let hangs = 0;
  t.capture(UserNamespaces.prototype, 'giveFiles', async (pod: { metadata: { name: string } }) => {
    if (pod.metadata.name !== 'a') return;
    hangs++;
    await hanging;
  });
  try {
    await eventually('the refresh hangs', () => hangs > 0);
    setData({ a: '2' });
    await eventually('the other pod gets the change', () => valueIn('b') === '2');
    server.store.delete(pods, 'default', 'a', { gracePeriodSeconds: 0 });
    await sleep(3000);
    t.ok(existsSync(folderOf('a')));
    t.equal(hangs, 1);
  } finally {
    release();
  }
  await eventually('the folder is removed', () => !existsSync(folderOf('a')));
});
