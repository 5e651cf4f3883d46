import t from 'tap';
import { claimFinalizer, isReservedFor } from '../../api/pods/pod-resource-claims.ts';
import type { PersistentVolume, PersistentVolumeClaim, Pod } from '../../api/types/core-v1.ts';
import type { ResourceClaim } from '../../api/types/resource-v1.ts';
import { seededRandom } from '../../base/random.ts';
import * as refs from '../../client/resources.ts';
import { SimulatedApi } from '../../client/testing/simulated-api.ts';
import { ApiError, type KubeClient, type KubeObject, type ResourceRef } from '../../client/types.ts';
import { startScheduler } from './scheduler.ts';
import { node } from './testing/scheduled-cluster.ts';

const { persistentVolumeClaims, persistentVolumes, pods, resourceClaims } = refs;
const [first = 1, last = first] = (process.env['KUORUM_SEEDS'] ?? '1-40').split('-').map(Number);
const served = Object.values(refs).filter((value): value is ResourceRef => typeof value === 'object');
const names = ['a', 'b', 'c'];
const size = { storage: '1Gi' };
const storage = { storageClassName: 'late', accessModes: ['ReadWriteOnce'] };
const gpu = 'example.com/gpu';

const nameOf = ({ metadata }: KubeObject): string => metadata?.name ?? '';

/** One node with three devices and three volumes. The methods play the users and the other controllers. */
class Cluster {
  readonly api: SimulatedApi;

  constructor(api: SimulatedApi) {
    this.api = api;
    const pool = { name: 'p', generation: 1, resourceSliceCount: 1 };
    const devices = names.map((name) => ({ name }));
    api.create(refs.nodes, { ...node('n1') });
    this.#create(refs.resourceSlices, 's', { spec: { driver: 'd', nodeName: 'n1', pool, devices } });
    this.#create(refs.deviceClasses, 'gpu', { spec: { extendedResourceName: gpu } });
    const provisioner = 'kubernetes.io/no-provisioner';
    this.#create(refs.storageClasses, 'late', { provisioner, volumeBindingMode: 'WaitForFirstConsumer' });
    for (const name of names)
      this.#create(persistentVolumes, name, { spec: { ...storage, capacity: size }, status: { phase: 'Available' } });
  }

  list<T extends KubeObject>(ref: ResourceRef<T>): T[] {
    return this.api.store.list(ref) as T[];
  }

  /** Creates a pod, and its claim unless that exists. Pods with the same `claimName` share the claim. */
  createPod(name: string, need: string | undefined, claimName: string): void {
    const requests = [{ name: 'r', exactly: { deviceClassName: 'gpu' } }];
    const spec: NonNullable<Pod['spec']> = { containers: [] };
    if (need === 'device') {
      this.#create(resourceClaims, claimName, { spec: { devices: { requests } } });
      spec.resourceClaims = [{ name: 'gpu', resourceClaimName: claimName }];
    } else if (need === 'volume') {
      this.#create(persistentVolumeClaims, claimName, { spec: { ...storage, resources: { requests: size } } });
      spec.volumes = [{ name: 'v', persistentVolumeClaim: { claimName } }];
    } else spec.containers = [{ name: 'c', resources: { requests: { [gpu]: '1' }, limits: { [gpu]: '1' } } }];
    this.#create(pods, name, { spec });
  }

  delete(ref: ResourceRef, object: KubeObject | undefined): void {
    if (object) this.api.store.delete(ref, 'default', nameOf(object), undefined);
  }

  /** Deallocates the claims that no pod uses, and deletes those of deleted pods. */
  releaseDevices(): void {
    const uids = new Set(this.list(pods).map(({ metadata }) => metadata?.uid));
    for (const claim of this.list(resourceClaims)) {
      const { metadata, status } = claim;
      if (metadata?.ownerReferences?.some(({ uid }) => !uids.has(uid)) && !metadata.deletionTimestamp)
        this.delete(resourceClaims, claim);
      else if (metadata?.finalizers?.includes(claimFinalizer) && !status?.reservedFor?.some(({ uid }) => uids.has(uid)))
        this.#patch(resourceClaims, claim, { metadata: { finalizers: null }, status: null });
    }
  }

  /** Completes the bindings that the scheduler has begun, and frees the volumes that no claim uses. */
  bindVolumes(): void {
    for (const volume of this.list(persistentVolumes)) {
      const uid = volume.spec?.claimRef?.uid;
      if (uid === undefined) continue;
      const claim = this.list(persistentVolumeClaims).find(({ metadata }) => metadata?.uid === uid);
      const volumeName = nameOf(volume);
      if (claim && claim.spec?.volumeName === undefined) {
        const metadata = { annotations: { 'pv.kubernetes.io/bind-completed': 'yes' } };
        this.#patch(persistentVolumeClaims, claim, { metadata, spec: { volumeName }, status: { phase: 'Bound' } });
      } else if (claim?.spec?.volumeName !== volumeName)
        this.#patch(persistentVolumes, volume, { spec: { claimRef: null } });
    }
  }

  allocatedDevices(): string[] {
    const results = this.list(resourceClaims).flatMap(({ status }) => status?.allocation?.devices?.results ?? []);
    return results.map(({ device }) => device);
  }

  fits({ spec }: Pod): boolean {
    const hasDevice = this.allocatedDevices().length < names.length;
    const deviceClaim = spec?.resourceClaims?.[0]?.resourceClaimName;
    const volumeClaim = spec?.volumes?.[0]?.persistentVolumeClaim?.claimName;
    if (deviceClaim !== undefined) {
      const claim: ResourceClaim | undefined = this.api.store.find(resourceClaims, 'default', deviceClaim);
      return !!claim && !claim.metadata?.deletionTimestamp && (hasDevice || !!claim.status?.allocation);
    }
    if (volumeClaim === undefined) return hasDevice;
    const claim: PersistentVolumeClaim | undefined = this.api.store.find(
      persistentVolumeClaims,
      'default',
      volumeClaim,
    );
    return !!claim && (!!claim.spec?.volumeName || this.list(persistentVolumes).some(({ spec }) => !spec?.claimRef));
  }

  #create(ref: ResourceRef, name: string, fields: object): void {
    if (!this.api.store.find(ref, 'default', name)) this.api.create(ref, { metadata: { name }, ...fields });
  }

  #patch(ref: ResourceRef, object: KubeObject, change: object): void {
    this.api.store.patch(ref, object.metadata?.namespace ?? '', nameOf(object), change, '');
  }
}

type Claimed = PersistentVolume & ResourceClaim;

/** Returns the rules that the scheduler has broken. */
async function run(seed: number): Promise<string[]> {
  const random = seededRandom(seed);
  const api = new SimulatedApi(served, random);
  const cluster = new Cluster(api);
  const problems = new Set<string>();
  api.onWrite = (before: Claimed, after: Claimed | undefined) => {
    const devices = cluster.allocatedDevices();
    if (new Set(devices).size < devices.length) problems.add('two claims have the same device');
    if (before.spec?.claimRef && before.spec.claimRef.uid !== after?.spec?.claimRef?.uid)
      problems.add('a bound volume was given to another claim');
    for (const pod of cluster.list(pods))
      if (pod.spec?.nodeName && isReservedFor(before, pod) && !(after && isReservedFor(after, pod)))
        problems.add('a bound pod lost its claim');
  };
  const { client, clock } = api;
  const backoff = { backoffMsFirst: 100 };
  const scheduler = startScheduler({ client, clock, random, backoff, identity: 'test', leaderElect: false });
  // some seeds use only one kind of claim, so that their pods compete more
  const needs = api.pick([['device'], ['volume'], ['device', 'extended'], ['device', 'volume', 'extended']]) ?? [];
  const createPod = (): void => cluster.createPod(`p${random.below(6)}`, api.pick(needs), `c${random.below(5)}`);
  const actions = [
    createPod,
    createPod,
    ...[pods, pods, resourceClaims, persistentVolumeClaims].map(
      (ref: ResourceRef) => () => cluster.delete(ref, api.pick(cluster.list(ref))),
    ),
    () => cluster.releaseDevices(),
    () => cluster.bindVolumes(),
  ];
  for (let step = 0; step < 800; step++) {
    if (random.below(5) === 0) api.pick(actions)?.();
    await api.step([pods, resourceClaims, resourceClaims, persistentVolumes, persistentVolumeClaims]);
  }
  const settle = async (when: string): Promise<void> => {
    // much shorter than the five minutes after which the scheduler retries every pod
    await api.settle(60, () => {
      cluster.releaseDevices();
      cluster.bindVolumes();
    });
    for (const pod of cluster.list(pods))
      if (!pod.spec?.nodeName && cluster.fits(pod)) problems.add(`${when}, ${nameOf(pod)} fits but is pending`);
  };
  await settle('after the faults');
  // ask for every device and volume, to find those that are still assumed
  for (const need of ['device', 'volume']) for (const name of names) cluster.createPod(`${need}-${name}`, need, name);
  await settle('in a full cluster');
  await Promise.all([scheduler.stop(), api.settle(10)]);
  return [...problems];
}

void t.test(
  'under random faults, no device or volume is given out twice, taken from a bound pod, or left assumed',
  async (t) => {
    const problems: string[] = [];
    for (let seed = first; seed <= last; seed++)
      problems.push(...(await run(seed)).map((text) => `KUORUM_SEEDS=${seed}: ${text}`));
    t.strictSame(problems, []);
  },
);

void t.test('the scheduler stops during an outage in which the outcome of many bindings is unknown', async (t) => {
  const random = seededRandom(1);
  const api = new SimulatedApi(served, random);
  api.create(refs.nodes, { ...node('n1') });
  for (let i = 0; i < 50; i++) api.create(pods, { metadata: { name: `p${i}` }, spec: { containers: [] } });
  let bindings = 0;
  const fail = () => Promise.reject(new ApiError(0, '', 'no response'));
  const createSubresource = () => {
    bindings++;
    return fail();
  };
  const resource = (ref: ResourceRef) => ({ ...api.client.resource(ref), get: fail, createSubresource });
  const client = { ...api.client, resource } as KubeClient;
  const scheduler = startScheduler({ client, clock: api.clock, random, identity: 'test', leaderElect: false });
  await api.settle(10);
  t.equal(bindings, 32, 'no pod is scheduled again before its state is known');
  t.equal(await Promise.race([scheduler.stop().then(() => 'stopped'), api.settle(10)]), 'stopped');
});
