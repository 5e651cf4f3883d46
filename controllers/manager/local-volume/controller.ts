import type { PersistentVolume, PersistentVolumeClaim } from '../../../api/types/core-v1.ts';
import type { StorageClass } from '../../../api/types/storage-v1.ts';
import { selectedNode, storageClassOf } from '../../../api/volumes/binding.ts';
import { localProvisioner, removalAnnotation, removalsOf } from '../../../api/volumes/local-volumes.ts';
import { ifFound, isAlreadyExists } from '../../../client/api-errors.ts';
import type { EventRecorder } from '../../../client/events.ts';
import { nodes, persistentVolumeClaims, persistentVolumes, storageClasses } from '../../../client/resources.ts';
import { keyOf, type KubeClient } from '../../../client/types.ts';
import type { Requeue } from '../../../client/work-queue.ts';
import { splitKey, type Controller, type ControllerContext } from '../controller-context.ts';
import { keyReconciler } from '../key-reconciler.ts';
import { changed, watch } from '../watch.ts';
import { growLocalVolume, wantedGrowth } from './expansion.ts';
import { isOurs, planProvision, planRemoval, removerOf } from './plan.ts';

/** The delay before we retry a claim that we could not provision. A retry may succeed, for example on a new node. */
const refusedRetryMs = 60_000;
const tooLate =
  "The node has already deleted this volume's data, because its claim was deleted under the policy Delete";

/** With 'remove', asks the node to delete the volume's folder. With null, removes that request. */
const markAt = (client: KubeClient, node: string, volume: string, value: 'remove' | null): Promise<unknown> =>
  ifFound(
    client.resource(nodes).patch(node, 'merge', { metadata: { annotations: { [removalAnnotation(volume)]: value } } }),
  );

/** Returns false if the volume already exists. */
async function create(client: KubeClient, volume: PersistentVolume): Promise<boolean> {
  try {
    await client.resource(persistentVolumes).create(volume);
    return true;
  } catch (error) {
    if (isAlreadyExists(error)) return false;
    throw error;
  }
}

/** Removes the claim's selected-node annotation, so that the scheduler chooses another node. */
function forgetNode(client: KubeClient, claim: PersistentVolumeClaim): Promise<unknown> {
  const { [selectedNode]: _, ...annotations } = claim.metadata?.annotations ?? {};
  const changed = { ...claim, metadata: { ...claim.metadata, annotations } };
  return ifFound(client.resource(persistentVolumeClaims).update(changed));
}

const hasWork = (claim: PersistentVolumeClaim): boolean => isOurs(claim) || wantedGrowth(claim) !== undefined;

/** Returns a function that takes the next step in removing a volume and its folder. */
function volumeRemover(
  { client, informers }: ControllerContext,
  events: EventRecorder,
): (name: string) => Promise<void> {
  const volumes = informers.informer(persistentVolumes).lister;
  const machines = informers.informer(nodes).lister;
  // If a user deletes a bound volume, it is removed together with its claim. Keep a copy, to delete its folder later.
  const deleted = new Map<string, PersistentVolume>();
  informers.informer(persistentVolumes).addHandlers({
    added: (volume) => void deleted.delete(keyOf(volume)),
    deleted: (volume) => void deleted.set(keyOf(volume), volume),
  });
  return async (name) => {
    const volume = volumes.get(name);
    if (volume === undefined) {
      const last = deleted.get(name);
      const node = last && removerOf(last, machines.list());
      if (node && planRemoval(last, node) === 'ask-node') await markAt(client, keyOf(node), name, 'remove');
      deleted.delete(name);
      // the volume is gone, so remove the node annotations that report its folder as deleted
      for (const { metadata } of machines.list())
        if (removalsOf(metadata?.annotations, 'removed').includes(name))
          await markAt(client, metadata?.name ?? '', name, null);
      return;
    }
    const remover = removerOf(volume, machines.list());
    if (planRemoval(volume, remover) === 'none') {
      // a user may have rescued the volume, for example with the policy Retain, so withdraw our request
      for (const node of machines.list()) {
        const mark = node.metadata?.annotations?.[removalAnnotation(name)];
        if (mark === 'removed') events.event(persistentVolumes, volume, 'Warning', 'VolumeDataDeleted', tooLate);
        if (mark) await markAt(client, keyOf(node), name, null);
      }
      return;
    }
    // Read the volume from the server before we delete data, because its reclaim policy may have changed.
    const next = planRemoval(await client.resource(persistentVolumes).get(name), remover);
    if (next === 'ask-node') await markAt(client, remover?.metadata?.name ?? '', name, 'remove');
    else if (next === 'delete') await ifFound(client.resource(persistentVolumes).delete(name));
  };
}

/** Provides folders on nodes as volumes, like Rancher's local-path provisioner. The nodes delete the folders. */
export function localVolumeController(context: ControllerContext): Controller {
  const { client, informers } = context;
  const recorder = context.recorder(localProvisioner);
  const claims = informers.informer(persistentVolumeClaims).lister;
  const volumes = informers.informer(persistentVolumes).lister;
  const classes = informers.informer(storageClasses).lister;
  const machines = informers.informer(nodes).lister;
  const remove = volumeRemover(context, recorder);
  const waitingClaims = (): string[] => claims.list().filter(isOurs).map(keyOf);

  async function provision(claim: PersistentVolumeClaim, storageClass: StorageClass): Promise<Requeue> {
    const plan = planProvision(claim, storageClass, (name) => machines.get(name));
    if (plan.do === 'wait') return undefined;
    if (plan.do === 'create') {
      if (!(await create(client, plan.volume))) return undefined;
      const message = `Successfully provisioned volume ${plan.volume.metadata?.name}`;
      recorder.event(persistentVolumeClaims, claim, 'Normal', 'ProvisioningSucceeded', message);
      return undefined;
    }
    const message = `failed to provision volume with StorageClass "${storageClass.metadata?.name}": ${plan.message}`;
    recorder.event(persistentVolumeClaims, claim, 'Warning', 'ProvisioningFailed', message);
    if (plan.do === 'refuse') return { requeueAfterMs: refusedRetryMs };
    await forgetNode(client, claim);
    return undefined;
  }

  return keyReconciler(context, {
    name: 'localvolume',
    workers: 2,
    watches: [
      watch(persistentVolumeClaims, { on: ['added', 'updated'], when: hasWork, wakes: keyOf }),
      watch(persistentVolumes, { wakes: keyOf }),
      watch(persistentVolumes, { on: ['deleted'], wakes: waitingClaims }),
      watch(storageClasses, { on: ['added'], wakes: waitingClaims }),
      watch(nodes, {
        on: ['added', 'updated'],
        wakes: ({ metadata }) => [
          ...removalsOf(metadata?.annotations, 'remove'),
          ...removalsOf(metadata?.annotations, 'removed'),
        ],
      }),
      // `kubectl replace` may drop our requests from a node
      watch(nodes, {
        on: ['updated'],
        when: changed(({ metadata }) => metadata?.annotations),
        wakes: (_, before) => removalsOf(before?.metadata?.annotations, 'remove'),
      }),
      watch(nodes, { on: ['deleted'], wakes: () => volumes.list().map(keyOf) }),
    ],
    async reconcile(key) {
      const { name, namespace } = splitKey(key);
      if (namespace === '') {
        await ifFound(remove(name));
        return undefined;
      }
      const claim = claims.get(name, namespace);
      if (claim) await ifFound(growLocalVolume(client, claim, volumes));
      const storageClass = claim && classes.get(storageClassOf(claim));
      return claim && storageClass && isOurs(claim) ? provision(claim, storageClass) : undefined;
    },
  });
}
