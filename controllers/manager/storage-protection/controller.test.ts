import t from 'tap';
import type { Test } from 'tap';
import type { PersistentVolumeClaim } from '../../../api/types/core-v1.ts';
import { persistentVolumeClaims, persistentVolumes, pods, volumeAttributesClasses } from '../../../client/resources.ts';
import { eventually } from '../../../testing/eventually.ts';
import type { ResourceRef } from '../../../client/types.ts';
import { startCluster } from '../testing/cluster.ts';
import { unusedCondition } from './unused-claims.ts';

const controllers = [
  'persistentvolumeclaim-protection-controller',
  'persistentvolume-protection-controller',
  'volumeattributesclass-protection-controller',
];

async function start(test: Test) {
  const cluster = await startCluster(test, { controllers, leaderElect: false });
  const { store, create } = cluster;
  const place = (ref: ResourceRef): string => (ref.namespaced ? 'default' : '');
  const names = (ref: ResourceRef): string[] => store.list(ref, place(ref)).map(({ metadata }) => metadata?.name ?? '');
  const make = (ref: ResourceRef, name: string, finalizer: string, rest: object = {}): void =>
    void create(ref, { metadata: { name, finalizers: [`kubernetes.io/${finalizer}`] }, ...rest });
  const remove = async (ref: ResourceRef, name: string): Promise<void> =>
    void (await cluster.client.resource(ref).delete(name, place(ref)));
  return { ...cluster, names, make, remove };
}

void t.test('a deleted claim stays only while a pod on a node uses it', async (test) => {
  const { create, make, remove, names } = await start(test);
  for (const name of ['used', 'unused', 'pending']) make(persistentVolumeClaims, name, 'pvc-protection');
  const spec = (claimName: string): object => ({ volumes: [{ name: 'v', persistentVolumeClaim: { claimName } }] });
  create(pods, { metadata: { name: 'p' }, spec: { nodeName: 'n1', ...spec('used') } });
  create(pods, { metadata: { name: 'waits' }, spec: spec('pending') });
  for (const name of ['used', 'unused', 'pending']) await remove(persistentVolumeClaims, name);
  await eventually('unused ones are gone', () => names(persistentVolumeClaims).length === 1);
  test.strictSame(names(persistentVolumeClaims), ['used']);
  await remove(pods, 'p');
  await eventually('all are gone', () => names(persistentVolumeClaims).length === 0);
});

void t.test('a deleted volume stays while it is bound', async (test) => {
  const { make, remove, names, patch } = await start(test);
  make(persistentVolumes, 'bound', 'pv-protection', { status: { phase: 'Bound' } });
  make(persistentVolumes, 'free', 'pv-protection', { status: { phase: 'Available' } });
  for (const name of ['bound', 'free']) await remove(persistentVolumes, name);
  await eventually('the free one is gone', () => names(persistentVolumes).length === 1);
  test.strictSame(names(persistentVolumes), ['bound']);
  patch(persistentVolumes, 'bound', { status: { phase: 'Released' } });
  await eventually('the released volume is gone', () => names(persistentVolumes).length === 0);
});

void t.test('a deleted VolumeAttributesClass stays while a claim refers to it', async (test) => {
  const { create, make, remove, names } = await start(test);
  make(volumeAttributesClasses, 'gold', 'vac-protection');
  create(persistentVolumeClaims, { metadata: { name: 'c' }, spec: { volumeAttributesClassName: 'gold' } });
  make(volumeAttributesClasses, 'silver', 'vac-protection');
  for (const name of ['gold', 'silver']) await remove(volumeAttributesClasses, name);
  await eventually('silver is gone', () => names(volumeAttributesClasses).length === 1);
  test.strictSame(names(volumeAttributesClasses), ['gold']);
  await remove(persistentVolumeClaims, 'c');
  await eventually('gold is gone', () => names(volumeAttributesClasses).length === 0);
});

void t.test('a bound claim reports whether pods use it', async (test) => {
  const { create, store, remove, patch } = await start(test);
  create(persistentVolumeClaims, { metadata: { name: 'data' }, status: { phase: 'Bound' } });
  const unused = (): string | undefined => {
    const claim = store.get(persistentVolumeClaims, 'default', 'data') as PersistentVolumeClaim;
    return claim.status?.conditions?.find(({ type }) => type === 'Unused')?.status;
  };
  await eventually('unused', () => unused() === 'True');
  const volumes = [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }];
  create(pods, { metadata: { name: 'p' }, spec: { volumes } });
  await eventually('used', () => unused() === 'False');
  patch(pods, 'p', { status: { phase: 'Succeeded' } });
  await eventually('the claim is unused after the pod ends', () => unused() === 'True');
  await remove(pods, 'p');
});

void t.test('claims that are deleted together share their lists of pods', async (test) => {
  const { make, names, store, server } = await start(test);
  for (let i = 0; i < 200; i++) make(persistentVolumeClaims, `c${i}`, 'pvc-protection');
  for (const name of names(persistentVolumeClaims)) store.delete(persistentVolumeClaims, 'default', name, {});
  await eventually('all are gone', () => names(persistentVolumeClaims).length === 0);
  const lists = server.requests.filter((request) => request.startsWith('GET /api/v1/namespaces/default/pods')).length;
  test.ok(lists > 0 && lists < 50, `${lists} lists`);
});

void t.test('a terminating pod uses its claim while any kind of container runs', async (test) => {
  const spec = { containers: [], volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'c' } }] };
  const unused = (status: object) =>
    unusedCondition({ metadata: { name: 'c' } }, [{ metadata: { deletionTimestamp: 'now' }, spec, status }], '')
      ?.status;
  for (const list of ['initContainerStatuses', 'containerStatuses', 'ephemeralContainerStatuses']) {
    test.equal(unused({ [list]: [{ state: { running: {} } }] }), 'False');
    test.equal(unused({ [list]: [{ state: { terminated: {} } }] }), 'True');
  }
});

void t.test('a deleted claim stays for an ephemeral volume only if the pod owns it', async (test) => {
  const { create, remove, names } = await start(test);
  const volumes = ['own', 'earlier'].map((name) => ({ name, ephemeral: {} }));
  const pod = create(pods, { metadata: { name: 'p' }, spec: { nodeName: 'n1', volumes } });
  for (const [name, uid] of Object.entries({ 'p-own': pod.metadata?.uid, 'p-earlier': 'other' })) {
    const ownerReferences = [{ apiVersion: 'v1', kind: 'Pod', name: 'p', uid, controller: true }];
    const finalizers = ['kubernetes.io/pvc-protection'];
    create(persistentVolumeClaims, { metadata: { name, ownerReferences, finalizers } });
    await remove(persistentVolumeClaims, name);
  }
  await eventually('one claim is gone', () => names(persistentVolumeClaims).length === 1);
  test.strictSame(names(persistentVolumeClaims), ['p-own']);
});
