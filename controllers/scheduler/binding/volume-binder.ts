import type { Node, PersistentVolume, PersistentVolumeClaim, Pod } from '../../../api/types/core-v1.ts';
import { boundByController, isClaimBound, isVolumeReachable, selectedNode } from '../../../api/volumes/binding.ts';
import type { Clock } from '../../../base/clock.ts';
import { isConflict } from '../../../client/api-errors.ts';
import { persistentVolumeClaims, persistentVolumes } from '../../../client/resources.ts';
import type { KubeClient, KubeObject, ResourceRef } from '../../../client/types.ts';
import { claimNamesOf } from '../../../api/pods/pod-references.ts';
import { decideClaims, podVolumesOf, type ClaimDecision, type StorageListers } from '../pod-volumes.ts';
import type { NodeInfo, PodInfo } from '../framework.ts';
import type { Reservation, ReservePlugin } from '../reservations.ts';
import { Waiters } from '../../../base/time/waiters.ts';
import { versionOf } from '../../../api/meta/kube-object.ts';

/** kube-scheduler's default bindTimeoutSeconds */
const bindMsDefault = 600_000;

/** Binds a pod's claims to volumes before the pod is bound to its node. */
export class VolumeBinder implements ReservePlugin {
  readonly name = 'VolumeBinding';
  readonly #client: KubeClient;
  readonly #storage: StorageListers;
  readonly #clock: Clock;
  readonly #bindMsOf: (pod: Pod) => number | undefined;
  /** the `bind` calls that wait for a claim or a volume to change */
  readonly #waiting = new Waiters();

  constructor(
    client: KubeClient,
    storage: StorageListers,
    clock: Clock,
    bindMsOf: (pod: Pod) => number | undefined = () => undefined,
  ) {
    this.#client = client;
    this.#storage = storage;
    this.#clock = clock;
    this.#bindMsOf = bindMsOf;
  }

  reserve({ pod }: PodInfo, { node }: NodeInfo): Reservation | undefined {
    const decisions = this.decide(pod, node);
    if (decisions.length === 0) return undefined;
    const { chosen } = this.#storage;
    for (const decision of decisions) chosen?.add(decision);
    const release = (): void => decisions.forEach((decision) => chosen?.delete(decision));
    return { preBind: (signal) => this.bind(pod, node, decisions, signal), bound: release, unreserve: release };
  }

  /** Decides how each unbound claim of the pod gets a volume on the node; empty if all are bound. */
  decide(pod: Pod, node: Node): readonly ClaimDecision[] {
    const found = podVolumesOf(pod, this.#storage);
    if (found === undefined || found.waiting.length === 0) return [];
    const decisions = decideClaims(found, node);
    if (typeof decisions === 'string') throw new Error('the claims of the pod can no longer be bound on its node');
    return decisions;
  }

  /** Resolves when all claims of the pod are bound. Rejects if a claim gets no volume that the node can use. */
  async bind(pod: Pod, node: Node, decisions: readonly ClaimDecision[], signal: AbortSignal): Promise<void> {
    const asked = new Map<string | undefined, number>();
    const assigned = new Map<PersistentVolume, number>();
    for (const { claim, volume } of decisions) {
      if (volume !== undefined) assigned.set(volume, versionOf(await this.#assign(volume, claim)));
      else asked.set(claim.metadata?.name, versionOf(await this.#selectNode(claim, node.metadata?.name)));
    }
    const untilMs = this.#clock.monotonicMs() + (this.#bindMsOf(pod) ?? bindMsDefault);
    while (!this.#areBound(pod, node, asked)) {
      signal.throwIfAborted();
      for (const decision of decisions) this.#throwIfUndone(decision, assigned);
      const leftMs = untilMs - this.#clock.monotonicMs();
      if (leftMs <= 0) throw new Error('timed out waiting for the claims to be bound');
      await this.#waiting.wait(leftMs, this.#clock, signal);
    }
  }

  changed(): void {
    this.#waiting.wakeAll();
  }

  /** Throws if the claim can no longer get its volume. `assigned` has the version of each volume after our write. */
  #throwIfUndone({ claim, volume }: ClaimDecision, assigned: ReadonlyMap<PersistentVolume, number>): void {
    const { name = '', namespace, uid } = claim.metadata ?? {};
    if (this.#storage.claims.get(name, namespace)?.metadata?.uid !== uid)
      throw new Error(`persistentvolumeclaim "${name}" was deleted`);
    if (volume === undefined) return;
    const volumeName = volume.metadata?.name ?? '';
    const latest = this.#storage.volumes.get(volumeName);
    if (latest === undefined) throw new Error(`persistentvolume "${volumeName}" was deleted`);
    if (versionOf(latest) >= (assigned.get(volume) ?? Infinity) && latest.spec?.claimRef?.uid !== uid)
      throw new Error(`persistentvolume "${volumeName}" is no longer reserved for "${name}"`);
  }

  /** Asks the provisioner for a volume on the node. Resolves with the annotated claim. */
  async #selectNode(claim: PersistentVolumeClaim, node: string | undefined): Promise<PersistentVolumeClaim> {
    const { uid, resourceVersion } = claim.metadata ?? {};
    const metadata = { uid, resourceVersion, annotations: { [selectedNode]: node } };
    const isDone = (latest: PersistentVolumeClaim): boolean => latest.metadata?.annotations?.[selectedNode] === node;
    return this.#patch(persistentVolumeClaims, claim, { metadata }, isDone);
  }

  async #assign(volume: PersistentVolume, claim: PersistentVolumeClaim): Promise<PersistentVolume> {
    const { name, namespace, uid } = claim.metadata ?? {};
    const claimRef = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', namespace, name, uid };
    const metadata = {
      resourceVersion: volume.metadata?.resourceVersion,
      ...(volume.spec?.claimRef === undefined && { annotations: { [boundByController]: 'yes' } }),
    };
    const change = { metadata, spec: { claimRef } };
    return this.#patch(persistentVolumes, volume, change, ({ spec }) => spec?.claimRef?.uid === uid);
  }

  /** Patches the object unless it `isDone`. A conflict is harmless if another pod of the claim made the same change. */
  async #patch<T extends KubeObject>(ref: ResourceRef<T>, object: T, change: object, isDone: (latest: T) => boolean) {
    if (isDone(object)) return object;
    const { name = '', namespace } = object.metadata ?? {};
    const objects = this.#client.resource(ref);
    return objects.patch(name, 'merge', change, namespace).catch(async (error: unknown) => {
      const latest = isConflict(error) && (await objects.get(name, namespace));
      if (latest && isDone(latest)) return latest;
      throw error;
    });
  }

  /**
   * True if all claims of the pod are bound. `asked` maps a claim's name to the resourceVersion at which we set its
   * selected-node annotation. Throws if the claim loses that annotation, which means that provisioning has failed.
   */
  #areBound(pod: Pod, node: Node, asked: ReadonlyMap<string | undefined, number>): boolean {
    const nodeName = node.metadata?.name;
    let areAll = true;
    for (const name of claimNamesOf(pod)) {
      const claim = this.#storage.claims.get(name, pod.metadata?.namespace);
      if (claim === undefined) throw new Error(`persistentvolumeclaim "${name}" was deleted`);
      if (isClaimBound(claim)) {
        const volume = this.#storage.volumes.get(claim.spec?.volumeName ?? '');
        if (volume === undefined) areAll = false;
        else if (!isVolumeReachable(volume, node))
          throw new Error(`the node affinity of the volume for "${name}" excludes node ${nodeName}`);
        continue;
      }
      areAll = false;
      if (versionOf(claim) >= (asked.get(name) ?? Infinity) && claim.metadata?.annotations?.[selectedNode] !== nodeName)
        throw new Error(`no volume could be provisioned for "${name}" on node ${nodeName}`);
    }
    return areAll;
  }
}
