import { conditionOf, isReady } from '../../api/meta/conditions.ts';
import { loadAnnotation, loadIn, type Use } from '../../api/pods/simulated-use.ts';
import { parseGroupVersion } from '../../api/schema/schema.ts';
import { controllerOf, type KubeObject } from '../../api/meta/kube-object.ts';
import type { Pod } from '../../api/types/core-v1.ts';
import type { ObjectStore } from '../objects/object-store.ts';

type Store = Pick<ObjectStore, 'get' | 'list' | 'infoOfKind'>;
/** A workload with a load annotation, and the annotation's value. */
interface Load {
  readonly uid: string;
  readonly text: string;
  readonly sinceMs: number;
}

/** Returns a pod's share of its workload's load at the time `atMs`. */
export type Share = (atMs: number) => Partial<Use> | undefined;

/** The maximum length of an owner chain; a longer one may be a cycle. */
const ownersMax = 8;

/** Returns when the load annotation was last written, according to the object's metadata. */
function loadSinceMs({ metadata }: KubeObject): number {
  const owner = metadata?.managedFields?.find(({ fieldsV1 }) =>
    JSON.stringify(fieldsV1 ?? {}).includes(`"f:${loadAnnotation}"`),
  );
  return Date.parse(owner?.time ?? metadata?.creationTimestamp ?? '') || 0;
}

const readySinceMs = (pod: Pod): number => Date.parse(conditionOf(pod, 'Ready')?.lastTransitionTime ?? '') || 0;

const isUsable = (pod: Pod): boolean => pod.metadata?.deletionTimestamp === undefined && isReady(pod);

/** Returns one pod's share of a load. `pods` can be 0, because the last ready pod may vanish during the request. */
const part = ({ nanoCores, bytes }: Partial<Use>, pods: number): Partial<Use> => ({
  ...(nanoCores !== undefined && { nanoCores: nanoCores / Math.max(pods, 1) }),
  ...(bytes !== undefined && { bytes: bytes / Math.max(pods, 1) }),
});

/**
 * Divides the load in a workload's annotation among its ready pods, as a load balancer does:
 *
 *     Deployment web (kuorum.dev/load: cpu=2)  →  ReplicaSet  →  4 ready pods, each with half a CPU
 *
 * It caches its results, so create a new instance for each request.
 */
export class WorkloadLoads {
  readonly #store: Store;
  readonly #nowMs: number;
  /** cached by owner uid and depth. Without the depth, a lookup in an ownership cycle would await its own result */
  readonly #loads = new Map<string, Promise<Load | undefined>>();
  /** the load that each ready pod gets, keyed by the workload's uid */
  readonly #shares = new Map<string, Promise<Partial<Use>>>();
  /** the times at which the workload's pods became ready, keyed by the workload's uid */
  readonly #ready = new Map<string, Promise<readonly number[]>>();

  constructor(store: Store, nowMs: number) {
    this.#store = store;
    this.#nowMs = nowMs;
  }

  async shareOf(pod: Pod): Promise<Partial<Use> | undefined> {
    const load = await this.#loadOf(pod as KubeObject, pod.metadata?.namespace ?? '', ownersMax);
    if (load === undefined || !isUsable(pod)) return undefined;
    const share = this.#shares.get(load.uid) ?? this.#share(load, pod.metadata?.namespace ?? '');
    this.#shares.set(load.uid, share);
    return share;
  }

  /**
   * Returns a function that estimates the pod's share at a past time, from the pods that are ready now.
   * Undefined if the workload has no load.
   */
  async historyOf(pod: Pod): Promise<Share | undefined> {
    const namespace = pod.metadata?.namespace ?? '';
    const load = await this.#loadOf(pod as KubeObject, namespace, ownersMax);
    if (load === undefined || !isUsable(pod)) return undefined;
    const ready = await this.#readyBelow(load.uid, namespace);
    const fromMs = Math.max(load.sinceMs, readySinceMs(pod));
    return (atMs) =>
      atMs < fromMs ? undefined : part(loadIn(load.text, atMs), ready.filter((sinceMs) => sinceMs <= atMs).length);
  }

  async #share({ uid, text }: Load, namespace: string): Promise<Partial<Use>> {
    return part(loadIn(text, this.#nowMs), (await this.#readyBelow(uid, namespace)).length);
  }

  #readyBelow(uid: string, namespace: string): Promise<readonly number[]> {
    return this.#ready.getOrInsertComputed(uid, () => this.#findReady(uid, namespace));
  }

  async #findReady(uid: string, namespace: string): Promise<readonly number[]> {
    const found: number[] = [];
    for (const pod of (await this.#store.list('', 'pods', namespace)) as readonly Pod[]) {
      if (!isUsable(pod)) continue;
      if ((await this.#loadOf(pod as KubeObject, namespace, ownersMax))?.uid === uid) found.push(readySinceMs(pod));
    }
    return found;
  }

  /** Returns the load of the topmost controller in the object's owner chain that has a load annotation. */
  #loadOf(object: KubeObject, namespace: string, owners: number): Promise<Load | undefined> {
    const reference = controllerOf(object);
    if (reference === undefined || owners === 0) return Promise.resolve(undefined);
    const key = `${reference.uid}/${owners}`;
    return this.#loads.getOrInsertComputed(key, () => this.#read(reference, namespace, owners - 1));
  }

  async #read(
    { apiVersion, kind, name, uid }: NonNullable<ReturnType<typeof controllerOf>>,
    namespace: string,
    owners: number,
  ): Promise<Load | undefined> {
    const { group, version } = parseGroupVersion(apiVersion);
    const info = this.#store.infoOfKind?.(group, version, kind);
    const owner = info && (await this.#store.get(group, info.resource, info.namespaced ? namespace : '', name));
    if (owner?.metadata?.uid !== uid) return undefined;
    const above = await this.#loadOf(owner, namespace, owners);
    const text = owner.metadata.annotations?.[loadAnnotation];
    // Ignore the annotation on a Deployment's ReplicaSet: it is a copy, which stays after the Deployment drops it.
    const isRepeated = kind === 'ReplicaSet' && controllerOf(owner)?.kind === 'Deployment';
    return above ?? (text === undefined || isRepeated ? undefined : { uid, text, sinceMs: loadSinceMs(owner) });
  }
}
