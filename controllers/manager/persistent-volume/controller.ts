import { semanticEqual } from '../../../api/meta/deep-equal.ts';
import { bindCompleted } from '../../../api/volumes/binding.ts';
import { defaultStorageClassOf } from '../../../api/volumes/default-storage-class.ts';
import type { PersistentVolume, PersistentVolumeClaim } from '../../../api/types/core-v1.ts';
import { ifFound, isNotFound } from '../../../client/api-errors.ts';
import { persistentVolumeClaims, persistentVolumes, storageClasses } from '../../../client/resources.ts';
import { keyOf, type KubeClient, type KubeObject, type Lister, type ResourceRef } from '../../../client/types.ts';
import { getByKey, splitKey, type Controller, type ControllerContext } from '../controller-context.ts';
import { keyReconciler } from '../key-reconciler.ts';
import { changed, watch } from '../watch.ts';
import { planClaim, planVolume, type Binding, type StorageView } from './plan.ts';

type Stored = KubeObject & { spec?: unknown; status?: unknown };

/** Rechecks a volume whose claim is not cached: while a watch reconnects, a claim can be created and deleted unseen. */
const retryUnseen = { requeueAfterMs: 5_000 };

const isCached = (claim: PersistentVolumeClaim, claims: Lister<PersistentVolumeClaim>): boolean =>
  getByKey(claims, keyOf(claim))?.metadata?.uid === claim.metadata?.uid;

/** Writes an object. The status needs a separate request. */
async function write<T extends Stored>(client: KubeClient, ref: ResourceRef<T>, before: T, after: T): Promise<void> {
  const resource = client.resource<T>(ref);
  const isSame = semanticEqual([before.metadata, before.spec], [after.metadata, after.spec]);
  const written = isSame ? before : await resource.update(after);
  if (!semanticEqual(before.status, after.status)) {
    await resource.updateStatus({ ...written, status: after.status });
  }
}

/**
 * Returns functions that find a volume's claim and a claim's volume. They ask the server if the cache does not have the
 * object.
 */
function confirmed(
  client: KubeClient,
  claims: Lister<PersistentVolumeClaim>,
  volumes: Lister<PersistentVolume>,
): {
  claimOf: (volume: PersistentVolume) => Promise<PersistentVolumeClaim | undefined>;
  volumeOf: (claim: PersistentVolumeClaim) => Promise<PersistentVolume | undefined>;
} {
  /** Asks the server if the cache lacks the claim, because releasing a volume by mistake may delete its data. */
  const claimOf = async (volume: PersistentVolume): Promise<PersistentVolumeClaim | undefined> => {
    const { name = '', namespace = '', uid } = volume.spec?.claimRef ?? {};
    const cached = claims.get(name, namespace);
    const isSettled = volume.status?.phase === 'Released' || volume.status?.phase === 'Failed';
    if (!uid || cached?.metadata?.uid === uid || isSettled) return cached;
    return ifFound(client.resource(persistentVolumeClaims).get(name, namespace));
  };
  /** Asks the server if the cache lacks the volume, because the volume may have just been created. */
  const volumeOf = async ({ metadata, spec }: PersistentVolumeClaim): Promise<PersistentVolume | undefined> => {
    const name = spec?.volumeName ?? '';
    const cached = volumes.get(name);
    if (cached || name === '' || metadata?.annotations?.[bindCompleted] === undefined) return cached;
    return ifFound(client.resource(persistentVolumes).get(name));
  };
  return { claimOf, volumeOf };
}

/** Returns the keys of the volumes whose `claimRef` is this claim, unless the claim has a `volumeName`. */
const reservedFor = ({ metadata, spec }: PersistentVolumeClaim, volumes: Lister<PersistentVolume>): string[] =>
  spec?.volumeName
    ? []
    : volumes
        .list()
        .filter((volume) => volume.spec?.claimRef?.uid === metadata?.uid)
        .map(keyOf);

/**
 * Binds claims to volumes. It has one worker, so that no two claims get the same volume. Keys with a slash name claims,
 * and the other keys name volumes.
 */
export function persistentVolumeController(context: ControllerContext): Controller {
  const { client, informers } = context;
  const recorder = context.recorder('persistentvolume-controller');
  const claims = informers.informer(persistentVolumeClaims).lister;
  const volumes = informers.informer(persistentVolumes).lister;
  const classes = informers.informer(storageClasses).lister;

  const waitingClaims = (): string[] =>
    claims.list().flatMap((claim) => (claim.status?.phase === 'Bound' ? [] : keyOf(claim)));
  const carryOut = async (about: KubeObject, ref: ResourceRef, { volume, claim, event }: Binding): Promise<void> => {
    try {
      const volumeBefore = volume && volumes.get(volume.metadata?.name ?? '');
      if (volume && volumeBefore) await write(client, persistentVolumes, volumeBefore, volume);
      const { name = '', namespace = '' } = claim?.metadata ?? {};
      const claimBefore = claim && claims.get(name, namespace);
      if (claim && claimBefore) await write(client, persistentVolumeClaims, claimBefore, claim);
    } catch (error) {
      // A deleted object needs no retry, because the watch reports the deletion. A conflict does need a retry: we may
      // have handled the conflicting write's event already, so no further event may come.
      if (isNotFound(error)) return;
      throw error;
    }
    if (event) recorder.event(ref, about, event.type, event.reason, event.message);
  };
  const { claimOf, volumeOf } = confirmed(client, claims, volumes);
  return keyReconciler(context, {
    name: 'persistentvolume',
    workers: 1,
    watches: [
      watch(persistentVolumeClaims, {
        wakes: (claim) => [keyOf(claim), ...(claim.spec?.volumeName ? [claim.spec.volumeName] : [])],
      }),
      watch(persistentVolumeClaims, {
        on: ['updated', 'deleted'],
        when: changed(({ spec }) => spec?.volumeName),
        wakes: (claim, before = claim) => reservedFor(before, volumes),
      }),
      watch(persistentVolumes, {
        wakes(volume, before) {
          // If the `claimRef` was removed, the former claim goes first, so that no waiting claim takes its volume.
          const refs = [before, volume].flatMap((each) => each?.spec?.claimRef ?? []);
          const named = refs.map((ref) => `${ref.namespace}/${ref.name}`);
          return [...named, keyOf(volume), ...(volume.spec?.claimRef ? [] : waitingClaims())];
        },
      }),
      watch(storageClasses, { wakes: waitingClaims }),
    ],
    async reconcile(key) {
      const { name, namespace } = splitKey(key);
      if (namespace === '') {
        const volume = volumes.get(name);
        if (!volume) return undefined;
        const claim = await claimOf(volume);
        await carryOut(volume, persistentVolumes, planVolume(volume, claim));
        return claim && !isCached(claim, claims) ? retryUnseen : undefined;
      }
      const claim = claims.get(name, namespace);
      if (!claim) return undefined;
      const volume = await volumeOf(claim);
      const view: StorageView = {
        volumes: volumes.list(),
        volume: () => volume,
        storageClass: (className) => classes.get(className),
        defaultClass: defaultStorageClassOf(classes.list()),
      };
      return carryOut(claim, persistentVolumeClaims, planClaim(claim, view));
    },
  });
}
