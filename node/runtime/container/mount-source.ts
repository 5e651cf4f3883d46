import { realpath } from 'node:fs/promises';
import { join } from 'node:path';
import { makeFolder } from '../../../base/files/make-folder.ts';
import { messageOf } from '../../../base/message-of.ts';
import type { Mount } from '../../cri/types.ts';

/**
 * Creates a mount's source folder if it is missing, as containerd does. On nodes of `kuorum up` this can fail, because
 * most paths are read-only. A read-only mount then gets an empty folder below `folder` instead. For example,
 * kube-proxy's DaemonSet mounts /lib/modules, which many machines lack.
 *
 * The resulting host path contains no symlinks, because some OCI runtimes refuse them.
 */
export async function withSource(mount: Mount, index: number, folder: string): Promise<Mount> {
  if (mount.image?.image) return mount;
  const found = await realpath(mount.hostPath).catch(async (error: unknown) => {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    const made = await makeFolder(mount.hostPath).catch((cause: unknown) => cause);
    if (!(made instanceof Error)) return realpath(mount.hostPath);
    if (mount.readonly !== true) {
      throw new Error(`${mount.hostPath} does not exist, and this node cannot make it: ${messageOf(made)}`, {
        cause: made,
      });
    }
    const empty = join(folder, 'missing', String(index));
    await makeFolder(empty);
    return empty;
  });
  return { ...mount, hostPath: found };
}
