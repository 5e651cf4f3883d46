import t from 'tap';
import type { PersistentVolume } from '../../../api/types/core-v1.ts';
import { boundByController } from '../../../api/volumes/binding.ts';
import { TestClock } from '../../../base/testing/test-clock.ts';
import { nextTurn } from '../../../base/time/slices.ts';
import * as refs from '../../../client/resources.ts';
import type { KubeObject } from '../../../client/types.ts';
import { FakeInformers } from '../../manager/testing/fake-informers.ts';
import { VolumeBinder } from './volume-binder.ts';

const node = { metadata: { name: 'n' } };
const spec = { storageClassName: 'x', accessModes: ['ReadWriteOnce'] };
const claimOf = (name: string, resourceVersion = '1') => ({
  metadata: { name, namespace: 'default', uid: name, resourceVersion },
  spec: { ...spec, resources: { requests: { storage: '1Gi' } } },
});
const podOf = (claimName: string) => ({
  metadata: { namespace: 'default' },
  spec: { containers: [], volumes: [{ name: 'v', persistentVolumeClaim: { claimName } }] },
});

function binderWith(volumes: readonly string[]) {
  const informers = new FakeInformers();
  const storageClass = { metadata: { name: 'x' }, provisioner: 'p', volumeBindingMode: 'WaitForFirstConsumer' };
  informers.set(refs.storageClasses, storageClass);
  for (const name of ['a', 'b']) informers.set(refs.persistentVolumeClaims, claimOf(name));
  for (const name of volumes) {
    const volume = { spec: { ...spec, capacity: { storage: '1Gi' } }, status: { phase: 'Available' } };
    informers.set(refs.persistentVolumes, { metadata: { name }, ...volume });
  }
  const storage = {
    claims: informers.informer(refs.persistentVolumeClaims).lister,
    volumes: informers.informer(refs.persistentVolumes).lister,
    storageClasses: informers.informer(refs.storageClasses).lister,
    csiDrivers: informers.informer(refs.csiDrivers).lister,
    chosen: new Set(),
  };
  const patches: PersistentVolume[] = [];
  const patch = async (name: string, _: string, change: PersistentVolume) => {
    patches.push(change);
    return claimOf(name, '2');
  };
  const client = { resource: () => ({ patch }) };
  return { informers, patches, binder: new VolumeBinder(client as never, storage as never, new TestClock()) };
}

void t.test('a volume that is reserved for one pod is not chosen for the next', async (t) => {
  const { binder } = binderWith(['v1', 'v2']);
  const choice = (claim: string) => binder.decide(podOf(claim), node)[0]?.volume?.metadata?.name;
  const reservation = binder.reserve({ pod: podOf('a') } as never, { node } as never);
  t.strictSame([choice('a'), choice('b')], ['v1', 'v2']);
  await reservation?.unreserve?.();
  t.equal(choice('b'), 'v1');
});

void t.test('a volume stays reserved until the last pod of its claim releases it', async (t) => {
  const { binder } = binderWith(['v1', 'v2']);
  const reserve = () => binder.reserve({ pod: podOf('a') } as never, { node } as never);
  const first = reserve();
  reserve();
  await first?.unreserve?.();
  t.equal(binder.decide(podOf('b'), node)[0]?.volume?.metadata?.name, 'v2');
});

void t.test('a binding fails if the provisioner refuses the node before the cache shows the request', async (t) => {
  const { binder, informers } = binderWith([]);
  const binding = binder.bind(podOf('a'), node, binder.decide(podOf('a'), node), new AbortController().signal);
  await nextTurn();
  informers.set(refs.persistentVolumeClaims, claimOf('a', '3'));
  binder.changed();
  await t.rejects(binding, /no volume could be provisioned/);
});

void t.test('a volume that a user has pre-bound is not marked as bound by a controller', async (t) => {
  const { binder, patches } = binderWith([]);
  const decisions = [
    { claim: claimOf('a'), volume: { spec: { claimRef: { namespace: 'default', name: 'a' } } } },
    { claim: claimOf('b'), volume: { spec: {} } },
  ];
  await t.rejects(binder.bind(podOf('a'), node, decisions, AbortSignal.abort()));
  const marks = patches.map(({ metadata }) => metadata?.annotations?.[boundByController]);
  t.strictSame(marks, [undefined, 'yes']);
});

void t.test('a binding fails as soon as its chosen volume is deleted', async (t) => {
  const decisions = binderWith(['v1']).binder.decide(podOf('a'), node);
  const { binder } = binderWith([]);
  await t.rejects(binder.bind(podOf('a'), node, decisions, new AbortController().signal), /"v1" was deleted/);
});

void t.test('a binding fails if its claim is replaced, or its volume loses the claim', async (t) => {
  const replacements = [
    [refs.persistentVolumeClaims, { metadata: { ...claimOf('a', '3').metadata, uid: 'new' } }, /"a" was deleted/],
    [refs.persistentVolumes, { metadata: { name: 'v1', resourceVersion: '3' } }, /"v1" is no longer reserved/],
  ] as const;
  for (const [ref, object, message] of replacements) {
    const { binder, informers } = binderWith(['v1']);
    const abort = new AbortController();
    const binding = binder.bind(podOf('a'), node, binder.decide(podOf('a'), node), abort.signal);
    const rejected = t.rejects(binding, message);
    await nextTurn();
    informers.set<KubeObject>(ref, object);
    binder.changed();
    await nextTurn();
    abort.abort(new Error('the binding still waits'));
    await rejected;
  }
});
