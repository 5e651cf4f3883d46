import { realpath, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { isControlledBy } from '../../../api/meta/kube-object.ts';
import { foreignClaimText } from '../../../api/pods/pod-references.ts';
import { allContainers } from '../../../api/pods/containers.ts';
import { amountOf } from '../../../api/pods/pod-resources.ts';
import type { PersistentVolume, PersistentVolumeClaim, PersistentVolumeSpec, Pod } from '../../../api/types/core-v1.ts';
import { claimProtection, isClaimBound, isVolumeFor, provisionedBy } from '../../../api/volumes/binding.ts';
import { localProvisioner } from '../../../api/volumes/local-volumes.ts';
import { keyOf } from '../../../client/types.ts';
import { hostPathOf, type HostPathPlace } from './host-path.ts';
import { mountDevice } from './local-device.ts';
import type { LocalVolumes } from './local-volumes.ts';
import { fileAsDevice } from './loop-device.ts';
import type { NodeFacts } from '../sources/field-ref.ts';
import { MissingSourceError } from '../sources/missing-source.ts';
import type { PodSources } from '../sources/pod-sources.ts';
import { applyFsGroup } from './volume-ownership.ts';

/** The file with a block volume's content. */
const blockFile = 'device';
/** The annotation with the id of the group that may use a volume's files. */
const groupAnnotation = 'pv.beta.kubernetes.io/gid';

/** Mounts a volume of a CSI driver, and resolves with its path. */
export type MountCsi = (volume: PersistentVolume, claim: PersistentVolumeClaim) => Promise<string>;

export interface MountPlace extends HostPathPlace {
  /** the pod's mount point for the volume, if the volume is on a device */
  readonly folder: string;
  readonly node?: Pick<NodeFacts, 'matches'>;
  readonly mountCsi?: MountCsi;
  readonly localVolumes?: LocalVolumes;
  /** the supplemental groups of the pod's containers; `claimedPath` adds the GID from the volume's annotation */
  readonly groups?: Set<number>;
  /** the `readOnly` field of the pod's volume */
  readonly isClaimReadOnly?: boolean;
  /** true if another pod on this node has mounted the volume */
  readonly isShared?: boolean;
  readonly warn: (message: string, reason: string) => void;
}

/** Throws if the pod would not protect the claim from deletion. The scheduler has not checked a pod with `nodeName`. */
function checkUsable(claim: PersistentVolumeClaim, pod: Pod, volumeName: string): void {
  const { deletionTimestamp, finalizers } = claim.metadata ?? {};
  if (deletionTimestamp && !finalizers?.includes(claimProtection))
    throw new MissingSourceError(`volume: PVC ${keyOf(claim)} is being deleted`);
  const isEphemeral = pod.spec?.volumes?.some(({ name, ephemeral }) => name === volumeName && ephemeral);
  if (isEphemeral && !isControlledBy(claim, pod))
    throw new MissingSourceError(`volume: ${foreignClaimText(claim, pod)}`);
}

/** Throws if a container mounts a block volume, or uses a file system as a device. */
function checkMode(pod: Pod, volumeName: string, { volumeMode = 'Filesystem' }: PersistentVolumeSpec): void {
  for (const { volumeMounts = [], volumeDevices = [] } of allContainers(pod)) {
    const [wrong, place] = volumeMode === 'Block' ? [volumeMounts, 'volumeMounts'] : [volumeDevices, 'volumeDevices'];
    if (!wrong.some(({ name }) => name === volumeName)) continue;
    throw new MissingSourceError(`volume ${volumeName} has volumeMode ${volumeMode}, but is specified in ${place}`);
  }
}

function warnOfOptions({ metadata, spec }: PersistentVolume, { warn }: MountPlace): void {
  if (!spec?.mountOptions?.length) return;
  const message = `The mountOptions of volume ${metadata?.name} (${spec.mountOptions.join()}) have no effect, because it is a folder.`;
  warn(`${message} To prevent writes, set readOnly in the pod.`, 'MountOptionsIgnored');
}

/**
 * Returns the host path of a `local` volume, which is a folder or a device.
 * The volume's files get the pod's fsGroup, unless the volume's root already has that group or another pod uses them.
 */
async function localPath(pod: Pod, { metadata, spec }: PersistentVolume, place: MountPlace): Promise<string> {
  const { path, fsType } = spec?.local ?? { path: '' };
  if (spec?.volumeMode === 'Block') return hostPathOf({ path, type: 'BlockDevice' }, place);
  const options = spec?.mountOptions ?? [];
  const isDevice = (await stat(path).catch(() => undefined))?.isBlockDevice() === true;
  const found = isDevice
    ? await mountDevice(path, place.folder, fsType || undefined, options, place.isClaimReadOnly)
    : await hostPathOf({ path, type: 'Directory' }, place);
  if (!isDevice) warnOfOptions({ metadata, spec }, place);
  const group = pod.spec?.securityContext?.fsGroup;
  if (group === undefined || place.isReadOnly || options.includes('ro')) return found;
  const { gid } = await stat(found);
  if (!place.isShared) await applyFsGroup(await realpath(found), pod, 'OnRootMismatch');
  else if (gid !== group) {
    const message = `The requested fsGroup is ${group}, but the volume ${metadata?.name} has GID ${gid}.`;
    place.warn(`${message} The volume may not be shareable.`, 'AlreadyMountedVolume');
  }
  return found;
}

async function pathOf(
  pod: Pod,
  volume: PersistentVolume,
  claim: PersistentVolumeClaim,
  place: MountPlace,
): Promise<string> {
  const { folder, mountCsi, localVolumes, isSimulated, isReadOnly } = place;
  const { metadata, spec } = volume;
  if (spec?.csi && mountCsi) return mountCsi(volume, claim);
  if (localVolumes && metadata?.annotations?.[provisionedBy] === localProvisioner) {
    const path = await localVolumes.folderOf(volume, isSimulated);
    if (isSimulated === true) return path;
    if (spec?.volumeMode === 'Block') {
      return fileAsDevice(join(path, blockFile), amountOf('storage', spec.capacity?.['storage'] ?? '0'), folder);
    }
    if (!isReadOnly) await applyFsGroup(path, pod, 'OnRootMismatch');
    return path;
  }
  if (spec?.hostPath) {
    warnOfOptions(volume, place);
    return hostPathOf(spec.hostPath, place);
  }
  if (spec?.local) return localPath(pod, volume, place);
  throw new MissingSourceError(
    `persistent volume "${metadata?.name}": only hostPath, local and CSI volumes are supported by this kubelet`,
  );
}

/** Prepares the volume of a pod's claim, and resolves with its path on the host. */
export async function claimedPath(
  sources: PodSources,
  pod: Pod,
  volumeName: string,
  claimName: string,
  place: MountPlace,
): Promise<string> {
  const claim = await sources.claim(pod.metadata?.namespace ?? '', claimName);
  if (claim === undefined) throw new MissingSourceError(`volume: persistentvolumeclaim "${claimName}" not found`);
  checkUsable(claim, pod, volumeName);
  if (!isClaimBound(claim)) throw new MissingSourceError(`volume: persistentvolumeclaim "${claimName}" is not bound`);
  const volume = await sources.volume(claim.spec?.volumeName ?? '');
  if (volume?.spec?.claimRef === undefined || !isVolumeFor(volume, claim)) {
    throw new MissingSourceError(
      `volume "${claim.spec?.volumeName}" of claim "${claimName}" does not exist or is bound to another claim`,
    );
  }
  checkMode(pod, volumeName, volume.spec);
  // the scheduler has not checked a pod that names its node, or that a restore has brought back
  const required = volume.spec.nodeAffinity?.required;
  if (required && (await place.node?.matches?.(required)) === false) {
    throw new MissingSourceError(
      `NodeAffinity check failed for volume "${volume.metadata?.name}": no matching NodeSelectorTerms`,
    );
  }
  const group = volume.metadata?.annotations?.[groupAnnotation] ?? '';
  if (/^\+?\d+$/.test(group)) place.groups?.add(Number(group));
  return pathOf(pod, volume, claim, place);
}
