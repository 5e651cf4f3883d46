import type { Mount } from '../../cri/types.ts';
import { isInitialUserNamespace } from '../../../base/system/id-ranges.ts';
import type { ExistingIds } from '../pod/pod-users.ts';
import type { PodIds } from '../bundle/pod-ids.ts';
import type { OciCommands } from '../oci/oci-runtime.ts';
import { shiftOwners } from '../oci/shift-owners.ts';

export interface PodOwner {
  readonly podUid: string;
  /** the host UIDs and GIDs that the pod's users map to */
  readonly ids: PodIds;
  readonly machine: ExistingIds;
  readonly commands: Pick<OciCommands, 'whyNoMappedMounts'>;
}

/**
 * Matches the paths, relative to a pod's `volumes/`, of volumes that are deleted with the pod. The upstream kubelet
 * puts them in a folder per plugin, such as `kubernetes.io~secret/`; our kubelet uses no such folder for them.
 */
const volumeOfOnePod = /^(?!kubernetes\.io~)|^kubernetes\.io~(empty-dir|configmap|secret|projected|downward-api)\//;

/** True for files that kubelets keep only for this pod, and delete with it. */
function isOfPod({ hostPath }: Mount, podUid: string): boolean {
  const [folder = '', ...names] = (hostPath.split(`/pods/${podUid}/`)[1] ?? '').split('/');
  if (folder === 'volumes') return volumeOfOnePod.test(names.join('/'));
  if (folder === 'sub-paths') return names[0] === 'empty-dir';
  return folder === 'etc-hosts' || folder === 'containers';
}

/**
 * Makes files belong to the users of a pod with `hostUsers: false`. The files of the image and of the pod are chowned.
 * Files that outlive the pod keep their owners, and get id-mapped mounts. Throws if such mounts are unavailable.
 */
export async function ownedByPod(rootPath: string, mounts: readonly Mount[], owner: PodOwner): Promise<Mount[]> {
  const { podUid, ids, machine, commands } = owner;
  await shiftOwners(rootPath, ids);
  const owned: Mount[] = [];
  for (const { uidMappings: _uids, gidMappings: _gids, ...mount } of mounts) {
    if (isOfPod(mount, podUid)) await shiftOwners(mount.hostPath, ids);
    if (isOfPod(mount, podUid) || mount.image?.image) {
      owned.push(mount);
      continue;
    }
    const why = isInitialUserNamespace(machine.uids)
      ? await commands.whyNoMappedMounts()
      : 'only root can create id-mapped mounts';
    if (why !== undefined) {
      throw new Error(`a pod with \`hostUsers: false\` cannot have the volume at ${mount.containerPath}: ${why}`);
    }
    const mapping = [{ hostId: ids.first, containerId: 0, length: ids.count }];
    owned.push({ ...mount, uidMappings: mapping, gidMappings: mapping });
  }
  return owned;
}
