import type { PersistentVolumeClaim, Pod } from '../../../api/types/core-v1.ts';
import { storageClassOf } from '../../../api/volumes/binding.ts';
import type { FilterPlugin, NodeInfo } from '../framework.ts';
import { claimNamesOf } from '../../../api/pods/pod-references.ts';
import type { StorageListers } from '../pod-volumes.ts';

/** Volumes by CSI driver. A volume counts only once, even if several pods on the node use it. */
type VolumesByDriver = Map<string, Set<string>>;

interface State {
  readonly wanted: VolumesByDriver;
  readonly storage: StorageListers;
  /** attached volumes by node, including those of pods that have finished */
  readonly attached: ReadonlyMap<string, VolumesByDriver>;
}

/** Returns a claim's CSI driver and volume id. For an unbound claim, the driver is its StorageClass's provisioner. */
function csiVolumeOf(
  claim: PersistentVolumeClaim,
  storage: StorageListers,
): [driver: string, volume: string] | undefined {
  const { namespace, name } = claim.metadata ?? {};
  const volume = claim.spec?.volumeName ? storage.volumes.get(claim.spec.volumeName) : undefined;
  if (volume !== undefined) {
    const csi = volume.spec?.csi;
    return csi && [csi.driver, csi.volumeHandle];
  }
  const storageClass = storage.storageClasses.get(storageClassOf(claim));
  return storageClass && [storageClass.provisioner, `${namespace}/${name}`];
}

function addVolumes(pod: Pod, storage: StorageListers, found: VolumesByDriver): void {
  for (const name of claimNamesOf(pod)) {
    const claim = storage.claims.get(name, pod.metadata?.namespace);
    const volume = claim && csiVolumeOf(claim, storage);
    if (volume === undefined) continue;
    const [driver, id] = volume;
    addVolume(found, driver, id);
  }
}

function volumesOn(node: NodeInfo, storage: StorageListers): VolumesByDriver {
  const found: VolumesByDriver = new Map();
  for (const { pod } of node.pods.values()) addVolumes(pod, storage, found);
  return found;
}

const addVolume = (found: VolumesByDriver, driver: string, id: string): void =>
  void found.getOrInsertComputed(driver, () => new Set()).add(id);

/** Returns the volumes that are attached, by node. */
function attachedVolumes({ attachments, volumes }: StorageListers): Map<string, VolumesByDriver> {
  const byNode = new Map<string, VolumesByDriver>();
  for (const { spec } of attachments.list()) {
    const csi = volumes.get(spec?.source.persistentVolumeName ?? '')?.spec?.csi;
    if (spec === undefined || csi === undefined) continue;
    const found = byNode.getOrInsertComputed(spec.nodeName, () => new Map());
    addVolume(found, spec.attacher, csi.volumeHandle);
  }
  return byNode;
}

/** Accepts nodes that have the drivers of the pod's volumes, and whose attach limits leave room for these volumes. */
export const nodeVolumeLimits: FilterPlugin<State> = {
  name: 'NodeVolumeLimits',
  wakenBy: ['node-added', 'pod-removed', 'storage-changed'],
  prepareFilter({ pod }, { storage }) {
    const wanted = new Map<string, Set<string>>();
    addVolumes(pod, storage, wanted);
    return wanted.size === 0 ? undefined : { wanted, storage, attached: attachedVolumes(storage) };
  },
  filter({ wanted, storage, attached }, node) {
    const drivers = storage.csiNodes.get(node.name)?.spec?.drivers ?? [];
    for (const name of wanted.keys()) {
      const isNeeded = storage.csiDrivers.get(name)?.spec?.preventPodSchedulingIfMissing === true;
      if (isNeeded && !drivers.some((driver) => driver.name === name))
        return `${name} CSI driver is not installed on the node`;
    }
    const limited = drivers.filter(({ name, allocatable }) => wanted.has(name) && allocatable?.count !== undefined);
    if (limited.length === 0) return undefined;
    const own = volumesOn(node, storage);
    const isFull = limited.some(({ name, allocatable }) => {
      const used = own.get(name) ?? new Set();
      const more = [...(wanted.get(name) ?? [])].filter((id) => !used.has(id)).length;
      const present = new Set([...used, ...(attached.get(node.name)?.get(name) ?? [])]);
      return more > 0 && present.size + more > (allocatable?.count ?? Infinity);
    });
    return isFull ? 'node(s) exceed max volume count' : undefined;
  },
  isHelpedBy: (_, other) => claimNamesOf(other.pod).length > 0,
};
