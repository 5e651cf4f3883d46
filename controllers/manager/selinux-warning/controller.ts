import { isPodFinished } from '../../../api/pods/pod-phase.ts';
import { claimNameOf } from '../../../api/pods/pod-references.ts';
import type {
  ObjectReference,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  Volume,
} from '../../../api/types/core-v1.ts';
import type { CSIDriver } from '../../../api/types/storage-v1.ts';
import type { EventRecorder } from '../../../client/events.ts';
import { csiDrivers, persistentVolumeClaims, persistentVolumes, pods } from '../../../client/resources.ts';
import { keyOf, type Lister } from '../../../client/types.ts';
import { type Controller, type ControllerContext, getByKey } from '../controller-context.ts';
import { reconciler } from '../reconciler.ts';
import { claimIndex, claimKeysOf } from '../storage-protection/unused-claims.ts';
import { changed, watch } from '../watch.ts';
import { conflictsOf, labelledVolume, labelsOf, useOf, type VolumeUse } from './plan.ts';

/**
 * Warns about pods that cannot use the same volume on one node, because a mounted volume can have only one SELinux
 * label.
 */
export function seLinuxWarningController(context: ControllerContext): Controller {
  const users = context.informers.informer(pods);
  users.addIndex(claimIndex, claimKeysOf);
  const uses = new VolumeUses(context);
  const usersOf = (claim: ObjectReference = {}): string[] =>
    users.lister.byIndex(claimIndex, `${claim.namespace}/${claim.name}`).map(keyOf);
  return reconciler(context, {
    name: 'selinux_warning',
    workers: 1,
    for: pods,
    when: changed(isPodFinished),
    watches: [
      watch(persistentVolumeClaims, {
        on: ['added', 'updated'],
        when: ({ spec }, before) => spec?.volumeName !== before?.spec?.volumeName,
        wakes: ({ metadata }) => usersOf(metadata),
      }),
      watch(persistentVolumes, { on: ['added'], wakes: ({ spec }) => usersOf(spec?.claimRef) }),
      watch(csiDrivers, {
        when: changed(({ spec }) => spec.seLinuxMount),
        wakes: () => users.lister.list().map(keyOf),
      }),
    ],
    reconcile: async (pod) => uses.update(pod),
    forget: (key) => uses.forget(key),
  });
}

class VolumeUses {
  readonly #recorder: EventRecorder;
  readonly #pods: Lister<Pod>;
  readonly #claims: Lister<PersistentVolumeClaim>;
  readonly #volumes: Lister<PersistentVolume>;
  readonly #drivers: Lister<CSIDriver>;
  /** how each pod uses each volume, keyed by volume and then by pod */
  readonly #uses = new Map<string, Map<string, VolumeUse>>();

  constructor({ informers, recorder }: ControllerContext) {
    this.#recorder = recorder('selinux_warning');
    this.#pods = informers.informer(pods).lister;
    this.#claims = informers.informer(persistentVolumeClaims).lister;
    this.#volumes = informers.informer(persistentVolumes).lister;
    this.#drivers = informers.informer(csiDrivers).lister;
  }

  forget(key: string): void {
    this.#keepOnly(key, new Map());
  }

  update(pod: Pod): void {
    const key = keyOf(pod);
    const own = isPodFinished(pod) ? new Map<string, VolumeUse>() : this.#usesOf(pod);
    this.#keepOnly(key, own);
    for (const [storage, use] of own) {
      const users = this.#uses.get(storage) ?? new Map<string, VolumeUse>();
      const before = users.get(key);
      this.#uses.set(storage, users.set(key, use));
      if (before?.label === use.label && before.policy === use.policy) continue;
      for (const other of users.values()) if (other.pod !== key) this.#report(use, other);
    }
  }

  #keepOnly(key: string, own: ReadonlyMap<string, VolumeUse>): void {
    for (const [storage, users] of this.#uses) {
      if (!own.has(storage)) users.delete(key);
      if (users.size === 0) this.#uses.delete(storage);
    }
  }

  #usesOf(pod: Pod): Map<string, VolumeUse> {
    const found = new Map<string, VolumeUse>();
    for (const volume of pod.spec?.volumes ?? []) {
      const storage = this.#storageOf(pod, volume);
      if (storage === undefined) continue;
      const labels = labelsOf(pod, volume.name);
      if (labels.length <= 1) found.set(storage, useOf(pod, labels[0] ?? ''));
      else {
        const message = `Volume "${volume.name}" is mounted twice with different SELinux labels inside this pod`;
        this.#recorder.event(pods, pod, 'Warning', 'MultipleSELinuxLabels', message);
      }
    }
    return found;
  }

  #storageOf(pod: Pod, volume: Volume): string | undefined {
    const name = claimNameOf(pod, volume);
    const claim = this.#claims.get(name ?? '', pod.metadata?.namespace);
    const found = this.#volumes.get(claim?.spec?.volumeName ?? '');
    return found && labelledVolume(found, (driver) => this.#drivers.get(driver)?.spec.seLinuxMount === true);
  }

  #report(use: VolumeUse, other: VolumeUse): void {
    for (const conflict of conflictsOf(use, other)) {
      const pod = getByKey(this.#pods, conflict.pod);
      if (pod !== undefined) this.#recorder.event(pods, pod, 'Normal', conflict.reason, conflict.message);
    }
  }
}
