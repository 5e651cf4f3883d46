/** A change of anything that a reconcile has read must cause another reconcile, even if nothing else changes. */
import { randomUUID } from 'node:crypto';
import { setImmediate } from 'node:timers/promises';
import t from 'tap';
import type { Test } from 'tap';
import type { Endpoints, PersistentVolume } from '../../api/types/core-v1.ts';
import { provisionedBy, selectedNode } from '../../api/volumes/binding.ts';
import { localProvisioner, removalAnnotation } from '../../api/volumes/local-volumes.ts';
import { silentLog } from '../../base/log.ts';
import { TestClock } from '../../base/testing/test-clock.ts';
import {
  controllerRevisions,
  daemonSets,
  endpoints,
  nodes,
  persistentVolumeClaims,
  persistentVolumes,
  pods,
  resourceClaims,
  resourceSlices,
  services,
  storageClasses,
} from '../../client/resources.ts';
import { ApiError, type KubeObject, type ResourceRef } from '../../client/types.ts';
import { defaultSettings, type ControllerContext, type ControllerFactory } from './controller-context.ts';
import { daemonSetController } from './daemonset/controller.ts';
import { deviceTaintEvictionController } from './device-taint-eviction/controller.ts';
import { endpointsController } from './endpoints/controller.ts';
import { localVolumeController } from './local-volume/controller.ts';
import { persistentVolumeController } from './persistent-volume/controller.ts';
import { template } from './testing/cluster.ts';
import { FakeInformers } from './testing/fake-informers.ts';

/** Starts a controller whose caches get only the events that the test sends. Its writes are only recorded. */
function start(test: Test, factory: ControllerFactory) {
  const informers = new FakeInformers();
  const clock = new TestClock();
  /** the objects that a `get` finds, by name */
  const stored = new Map<string, KubeObject>();
  const writes: { request: string; body: unknown }[] = [];
  const resource = (ref: ResourceRef) => {
    const write = (verb: string) => async (target: string | KubeObject, _?: unknown, patch?: unknown) => {
      const isNamed = typeof target === 'string';
      writes.push({ request: `${verb} ${ref.resource}`, body: isNamed ? patch : target });
      return isNamed ? {} : target;
    };
    const get = async (name: string) => stored.get(name) ?? Promise.reject(new ApiError(404, 'NotFound', name));
    const verbs = ['create', 'update', 'updateStatus', 'patch', 'delete'];
    return { ref, get, ...Object.fromEntries(verbs.map((verb) => [verb, write(verb)])) };
  };
  const reasons: unknown[] = [];
  const recorder = () => ({ event: (...event: unknown[]) => reasons.push(event[3]) });
  const context = { informers, client: { resource }, settings: defaultSettings, clock, log: silentLog, recorder };
  const controller = factory(context as unknown as ControllerContext);
  controller.start();
  test.teardown(() => controller.stop());
  const set = (ref: ResourceRef, object: object): void => informers.set<KubeObject>(ref, object);
  /** Waits for the running reconciles. Returns the writes since the last call. */
  const takeWrites = () => setImmediate().then(() => writes.splice(0));
  const takeRequests = async (): Promise<string[]> => (await takeWrites()).map(({ request }) => request);
  return { informers, clock, stored, set, takeWrites, takeRequests, reasons };
}

const named = (name: string, more: object = {}) => ({ name, namespace: 'default', uid: name, ...more });

void t.test('a recreated Service corrects an update of Endpoints that reaches the cache late', async (test) => {
  const { informers, set, takeWrites } = start(test, endpointsController);
  const service = (uid: string, tier: string) => ({
    metadata: named('web', { uid, labels: { tier } }),
    spec: { selector: { app: 'web' } },
  });
  const written = async () => (await takeWrites())[0]?.body as Endpoints | undefined;
  set(services, service('first', 'a'));
  set(endpoints, (await written()) ?? {});
  set(services, service('first', 'b'));
  const late = (await written()) ?? {};
  informers.delete(services, service('first', 'b'));
  set(services, service('second', 'a'));
  test.equal(await written(), undefined, 'the cached Endpoints look correct');
  set(endpoints, late);
  test.equal((await written())?.metadata?.labels?.['tier'], 'a');
});

const accessModes = ['ReadWriteOnce'];
const capacity = { storage: '1Gi' };

void t.test('a claim that waits for a consumer is bound when its StorageClass is deleted', async (test) => {
  const { informers, set, takeRequests } = start(test, persistentVolumeController);
  const storageClass = { metadata: { name: 'disks' }, provisioner: 'none', volumeBindingMode: 'WaitForFirstConsumer' };
  const spec = { accessModes, storageClassName: 'disks' };
  set(storageClasses, storageClass);
  set(persistentVolumes, { metadata: { name: 'v' }, spec: { ...spec, capacity }, status: { phase: 'Available' } });
  const status = { phase: 'Pending' };
  set(persistentVolumeClaims, { metadata: named('c'), spec: { ...spec, resources: { requests: capacity } }, status });
  test.strictSame(await takeRequests(), []);
  informers.delete<KubeObject>(storageClasses, storageClass);
  test.ok((await takeRequests()).includes('update persistentvolumeclaims'));
});

void t.test('a volume is released if its claim is deleted before it reaches the cache', async (test) => {
  const { clock, stored, set, takeWrites } = start(test, persistentVolumeController);
  stored.set('c', { metadata: named('c') });
  const spec = { claimRef: named('c'), persistentVolumeReclaimPolicy: 'Retain' };
  set(persistentVolumes, { metadata: { name: 'v' }, spec, status: { phase: 'Pending' } });
  test.strictSame(await takeWrites(), []);
  stored.delete('c');
  clock.advance(15_000);
  const phases = (await takeWrites()).map(({ body }) => (body as PersistentVolume).status?.phase);
  test.strictSame(phases, ['Released']);
});

void t.test('a lost request to delete a folder is repeated, and withdrawn if the volume is retained', async (test) => {
  const { stored, set, takeRequests, takeWrites, reasons } = start(test, localVolumeController);
  const name = `pvc-${randomUUID()}`;
  const volume = {
    metadata: { name, annotations: { [provisionedBy]: localProvisioner, [selectedNode]: 'n1' } },
    spec: { persistentVolumeReclaimPolicy: 'Delete' },
    status: { phase: 'Released' },
  };
  stored.set(name, volume);
  set(nodes, { metadata: { name: 'n1', annotations: { [removalAnnotation(name)]: 'remove' } } });
  set(persistentVolumes, volume);
  test.strictSame(await takeRequests(), []);
  set(nodes, { metadata: { name: 'n1' } });
  test.strictSame(await takeRequests(), ['patch nodes']);
  set(persistentVolumes, { ...volume, spec: { persistentVolumeReclaimPolicy: 'Retain' } });
  test.strictSame(await takeRequests(), [], 'the cache does not show the request yet');
  set(nodes, { metadata: { name: 'n1', annotations: { [removalAnnotation(name)]: 'remove' } } });
  const body = { metadata: { annotations: { [removalAnnotation(name)]: null } } };
  test.strictSame((await takeWrites())[0], { request: 'patch nodes', body });
  set(nodes, { metadata: { name: 'n1', annotations: { [removalAnnotation(name)]: 'removed' } } });
  await takeWrites();
  test.strictSame([...new Set(reasons)], ['VolumeDataDeleted'], 'an event says so if the node was faster');
});

void t.test('a DaemonSet adopts a revision that becomes an orphan after its last sync', async (test) => {
  const { stored, set, takeRequests } = start(test, daemonSetController);
  const labels = { app: 'web' };
  const agent = { metadata: named('agent'), spec: { selector: { matchLabels: labels }, template: template('web:1') } };
  stored.set('agent', agent);
  set(daemonSets, agent);
  await takeRequests();
  set(controllerRevisions, { metadata: named('agent-old', { labels }), revision: 1 });
  test.ok((await takeRequests()).includes('patch controllerrevisions'));
});

void t.test('a device taint evicts its pod once its slice has the newest generation of the pool', async (test) => {
  const { set, takeRequests } = start(test, deviceTaintEvictionController);
  const slice = (name: string, generation: number, taints: object[] = []) => ({
    metadata: { name },
    spec: { driver: 'gpu', pool: { name: 'n1', generation, resourceSliceCount: 2 }, devices: [{ name, taints }] },
  });
  const taints = [{ key: 'broken', effect: 'NoExecute' }];
  set(resourceSlices, slice('a', 2));
  set(resourceSlices, slice('b', 1, taints));
  const allocation = { devices: { results: [{ driver: 'gpu', pool: 'n1', device: 'b' }] } };
  const reservedFor = [{ resource: 'pods', name: 'p', uid: 'p' }];
  set(resourceClaims, { metadata: named('c'), status: { allocation, reservedFor } });
  const spec = { nodeName: 'n1', resourceClaims: [{ name: 'gpu', resourceClaimName: 'c' }] };
  set(pods, { metadata: named('p'), spec });
  test.strictSame(await takeRequests(), [], 'an outdated slice has no effect');
  set(resourceSlices, slice('b', 2, taints));
  test.ok((await takeRequests()).includes('delete pods'));
});
