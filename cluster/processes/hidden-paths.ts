import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { homedir, userInfo } from 'node:os';
import { dirname } from 'node:path';
import { allPathsOf } from '../../node/namespaces/machine-mounts.ts';
import { ownFolders } from '../../node/namespaces/node-script.ts';
import { imagesFolder } from '../../node/images/images-folder.ts';
import type { HiddenPaths } from '../../node/runtime/hiding/path-rules.ts';
import type { Layout } from '../state/layout/layout.ts';
import { isLink } from '../state/project/links.ts';
import { clustersFolder } from '../state/project/state-home.ts';

/**
 * Returns every path under which this machine has mounted `path`. WSL2, for example, mounts all files a second time
 * below /mnt/wslg/distro.
 */
function mountedPathsOf(path: string): string[] {
  try {
    return allPathsOf(realpathSync(path), readFileSync('/proc/self/mountinfo', 'utf8'));
  } catch {
    return [path]; // it does not exist yet
  }
}

/**
 * Returns the user's home folders. They come from $HOME and /etc/passwd, which can differ. In a container, /etc/passwd
 * often gives `/` as the home, or has no entry for the user.
 */
function homes(): string[] {
  const found = [homedir, () => userInfo().homedir].flatMap((homeOf) => {
    try {
      return [homeOf()];
    } catch {
      return [];
    }
  });
  return found.filter((home) => home.startsWith('/') && home !== '/').flatMap(mountedPathsOf);
}

/** Returns the target of `node-volumes`, if the user has moved that folder to another disk and left a symlink. */
export const movedVolumes = (volumesDir: string): string[] =>
  isLink(volumesDir) && existsSync(volumesDir) ? [realpathSync(volumesDir)] : [];

/** Returns the host paths that the volumes of this cluster's pods must not expose. */
export function hiddenPathsOf({ dataDir, volumesDir, config }: Layout): HiddenPaths {
  const { hideHome, readablePaths, writablePaths } = config.nodes;
  const ofKuorum = [dataDir, imagesFolder(), dirname(clustersFolder()), config.store.keyFile]
    .filter(Boolean)
    .flatMap(mountedPathsOf);
  return {
    homes: homes(),
    linksToHidden: [clustersFolder()],
    hidden: [...ofKuorum, ...(hideHome ? homes() : [])],
    shown: [...Object.keys(ownFolders), volumesDir, ...movedVolumes(volumesDir), ...readablePaths, ...writablePaths],
  };
}
