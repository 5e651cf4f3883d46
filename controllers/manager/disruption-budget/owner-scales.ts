import { qualified } from '../../../api/meta/status.ts';
import { parseGroupVersion } from '../../../api/schema/schema.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import type { OwnerReference } from '../../../api/types/meta-v1.ts';
import { isNotFound, isPathNotFound } from '../../../client/api-errors.ts';
import { deployments, replicaSets, replicationControllers, statefulSets } from '../../../client/resources.ts';
import { controllerOf, type Informer, type KubeObject } from '../../../client/types.ts';
import type { ControllerContext } from '../controller-context.ts';
import { readScale } from '../horizontal-pod-autoscaling/scale-client.ts';
import { ServedKinds } from '../horizontal-pod-autoscaling/served-kinds.ts';

type Scaled = KubeObject & { readonly spec?: { readonly replicas?: number } };

export interface OwnerScale {
  /** the uid of the pod's owner, or of the Deployment if that owner is one of its ReplicaSets */
  readonly uid: string;
  readonly replicas: number;
}

/** Finds the desired replica counts of pods' owners. Supports any kind with `/scale`, including custom kinds. */
export class OwnerScales {
  readonly #client: ControllerContext['client'];
  readonly #served: ServedKinds;
  readonly #cached: readonly { readonly group: string; readonly kind: string; readonly informer: Informer<Scaled> }[];

  constructor({ client, clock, informers }: ControllerContext) {
    this.#client = client;
    this.#served = new ServedKinds(client, clock);
    this.#cached = [deployments, replicaSets, replicationControllers, statefulSets].map((ref) => ({
      group: ref.group,
      kind: ref.kind,
      informer: informers.informer<Scaled>(ref),
    }));
  }

  /**
   * Returns the scales, keyed by the uid of each pod's direct owner. Throws if an owner's scale is unknown, because we
   * then cannot tell whether an eviction is safe.
   */
  async of(pods: readonly Pod[]): Promise<ReadonlyMap<string, OwnerScale>> {
    const scales = new Map<string, OwnerScale>();
    for (const pod of pods) {
      const owner = controllerOf(pod);
      if (owner === undefined || scales.has(owner.uid)) continue;
      const scale = this.#cachedScale(owner, pod.metadata?.namespace) ?? (await this.#readScale(owner, pod));
      if (scale === undefined) throw new Error(`found no controllers for pod "${pod.metadata?.name ?? ''}"`);
      scales.set(owner.uid, scale);
    }
    return scales;
  }

  #informerOf({ apiVersion, kind }: OwnerReference): Informer<Scaled> | undefined {
    const { group } = parseGroupVersion(apiVersion);
    return this.#cached.find((known) => known.group === group && known.kind === kind)?.informer;
  }

  #cachedScale(reference: OwnerReference, namespace: string | undefined): OwnerScale | undefined {
    const owner = this.#informerOf(reference)?.lister.get(reference.name, namespace);
    if (owner?.metadata?.uid !== reference.uid) return undefined;
    const above = controllerOf(owner);
    if (reference.kind === 'ReplicaSet' && above?.kind === 'Deployment' && this.#informerOf(above))
      return this.#cachedScale(above, namespace);
    return { uid: reference.uid, replicas: owner.spec?.replicas ?? 1 };
  }

  async #readScale(reference: OwnerReference, { metadata }: Pod): Promise<OwnerScale | undefined> {
    if (this.#informerOf(reference)) return undefined;
    try {
      const { scale } = await readScale(this.#client, this.#served, metadata?.namespace ?? '', reference);
      if (scale.metadata?.uid !== reference.uid) return undefined;
      return { uid: reference.uid, replicas: scale.spec?.replicas ?? 0 };
    } catch (error) {
      if (!isNotFound(error)) throw error;
      if (!isPathNotFound(error)) return undefined;
      const { group } = parseGroupVersion(reference.apiVersion);
      const { resource } = await this.#served.resourceOf(group, reference.kind);
      throw new Error(`${qualified({ group, resource })} does not implement the scale subresource`, { cause: error });
    }
  }
}
