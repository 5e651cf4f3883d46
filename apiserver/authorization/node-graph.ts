/**
 * Relates objects to nodes: a kubelet may read an object if something on its node needs it.
 *
 *     secret, configmap, service account, claim, resource claim ──▶ pod ──▶ node
 *     secret ──▶ volume ──▶ claim ──▶ pod ──▶ node
 *     volume attachment, resource slice, pod certificate request ──▶ node
 */
import { podReferences } from '../../api/pods/pod-references.ts';
import type { PersistentVolume, Pod } from '../../api/types/core-v1.ts';
import { mirrorAnnotation } from '../../api/validation/pod-annotations.ts';

/** The kinds whose objects name their node in `spec.nodeName`. */
export type DirectKind = 'attachment' | 'slice' | 'certificate';
export type GraphKind = DirectKind | 'pod' | 'secret' | 'configmap' | 'claim' | 'volume' | 'account' | 'resourceclaim';

const idOf = (kind: GraphKind, namespace: string, name: string): string => `${kind}:${namespace}/${name}`;

/** Counts, for each object and node, how many references the node's pods have to the object. */
class Uses {
  readonly #nodes = new Map<string, Map<string, number>>();

  add(id: string, node: string): void {
    const countsByNode = this.#nodes.getOrInsertComputed(id, () => new Map<string, number>());
    countsByNode.set(node, (countsByNode.get(node) ?? 0) + 1);
  }

  remove(id: string, node: string): void {
    const countsByNode = this.#nodes.get(id);
    const left = (countsByNode?.get(node) ?? 0) - 1;
    if (countsByNode === undefined) return;
    if (left > 0) countsByNode.set(node, left);
    else countsByNode.delete(node);
    if (countsByNode.size === 0) this.#nodes.delete(id);
  }

  has(id: string, node: string): boolean {
    return this.#nodes.get(id)?.has(node) ?? false;
  }
}

interface PodEdges {
  readonly node: string;
  readonly ids: readonly string[];
}

function edgesOf(pod: Pod): PodEdges | undefined {
  const { name = '', namespace = '', annotations } = pod.metadata ?? {};
  const node = pod.spec?.nodeName;
  if (!node) return undefined;
  const ids = [idOf('pod', namespace, name)];
  // A mirror pod grants no access to the objects that it references, because a node could create one to read them.
  if (annotations?.[mirrorAnnotation] !== undefined) return { node, ids };
  const { secrets, configMaps, claims, resourceClaims } = podReferences(pod);
  const add = (kind: GraphKind, names: Iterable<string>): void => {
    for (const referenced of names) ids.push(idOf(kind, namespace, referenced));
  };
  if (pod.spec?.serviceAccountName) add('account', [pod.spec.serviceAccountName]);
  add('secret', secrets);
  add('configmap', configMaps);
  add('claim', claims);
  add('resourceclaim', resourceClaims);
  return { node, ids };
}

/** Returns the Secrets that a kubelet needs to mount a volume. */
function secretsOf({ spec }: PersistentVolume): string[] {
  const claimNamespace = spec?.claimRef?.namespace ?? '';
  const refs: { name?: string; namespace?: string }[] = [
    ...(spec?.azureFile ? [{ name: spec.azureFile.secretName, namespace: spec.azureFile.secretNamespace }] : []),
    ...[spec?.cephfs, spec?.cinder, spec?.flexVolume, spec?.rbd, spec?.scaleIO, spec?.iscsi, spec?.storageos].flatMap(
      (source) => source?.secretRef ?? [],
    ),
    ...[spec?.csi?.nodePublishSecretRef, spec?.csi?.nodeStageSecretRef, spec?.csi?.nodeExpandSecretRef].flatMap(
      (ref) => ref ?? [],
    ),
  ];
  return refs.flatMap(({ name, namespace }) => (name ? [idOf('secret', namespace || claimNamespace, name)] : []));
}

export class NodeGraph {
  readonly #uses = new Uses();
  readonly #pods = new Map<string, PodEdges>();
  /** the claim and Secrets of each volume */
  readonly #volumes = new Map<string, { readonly claim: string; readonly secrets: readonly string[] }>();
  /** the volumes that use a Secret */
  readonly #volumesBySecret = new Map<string, Set<string>>();
  /** the node of each attachment or slice */
  readonly #direct = new Map<string, string>();

  setPod(pod: Pod): void {
    const { name = '', namespace = '' } = pod.metadata ?? {};
    this.removePod(namespace, name);
    const edges = edgesOf(pod);
    if (edges === undefined) return;
    this.#pods.set(`${namespace}/${name}`, edges);
    for (const id of edges.ids) this.#uses.add(id, edges.node);
  }

  removePod(namespace: string, name: string): void {
    const key = `${namespace}/${name}`;
    const edges = this.#pods.get(key);
    if (edges === undefined) return;
    this.#pods.delete(key);
    for (const id of edges.ids) this.#uses.remove(id, edges.node);
  }

  setVolume(volume: PersistentVolume): void {
    const name = volume.metadata?.name ?? '';
    this.removeVolume(name);
    const claim = volume.spec?.claimRef;
    if (claim === undefined) return;
    const secrets = secretsOf(volume);
    this.#volumes.set(name, { claim: idOf('claim', claim.namespace ?? '', claim.name ?? ''), secrets });
    for (const secret of secrets) {
      this.#volumesBySecret.getOrInsertComputed(secret, () => new Set()).add(name);
    }
  }

  removeVolume(name: string): void {
    for (const secret of this.#volumes.get(name)?.secrets ?? []) {
      const volumes = this.#volumesBySecret.get(secret);
      volumes?.delete(name);
      if (volumes?.size === 0) this.#volumesBySecret.delete(secret);
    }
    this.#volumes.delete(name);
  }

  setDirect(kind: DirectKind, namespace: string, name: string, node: string | undefined): void {
    if (node) this.#direct.set(idOf(kind, namespace, name), node);
    else this.removeDirect(kind, namespace, name);
  }

  removeDirect(kind: DirectKind, namespace: string, name: string): void {
    this.#direct.delete(idOf(kind, namespace, name));
  }

  /** Removes all pods before a relist. */
  clearPods(): void {
    for (const key of this.#pods.keys()) {
      const slash = key.indexOf('/');
      this.removePod(key.slice(0, slash), key.slice(slash + 1));
    }
  }

  clearVolumes(): void {
    this.#volumes.clear();
    this.#volumesBySecret.clear();
  }

  clearDirect(kind: DirectKind): void {
    for (const id of this.#direct.keys()) if (id.startsWith(`${kind}:`)) this.#direct.delete(id);
  }

  /** True if anything on the node needs the object. */
  has(node: string, kind: GraphKind, namespace: string, name: string): boolean {
    const id = idOf(kind, kind === 'volume' || kind === 'attachment' || kind === 'slice' ? '' : namespace, name);
    if (this.#direct.has(id)) return this.#direct.get(id) === node;
    if (kind === 'volume') return this.#hasVolume(node, name);
    if (this.#uses.has(id, node)) return true;
    if (kind !== 'secret') return false;
    return [...(this.#volumesBySecret.get(id) ?? [])].some((volume) => this.#hasVolume(node, volume));
  }

  #hasVolume(node: string, name: string): boolean {
    const claim = this.#volumes.get(name)?.claim;
    return claim !== undefined && this.#uses.has(claim, node);
  }
}
