import { accessSync, constants, realpathSync } from 'node:fs';
import { isAbsolute, join } from 'node:path';

/** Returns PATH plus the sbin folders, which distributions such as Debian put only into root's PATH. */
export const searchPath = (): string =>
  `${process.env['PATH'] ?? '/usr/bin'}:/usr/local/bin:/usr/local/sbin:/usr/sbin:/sbin:/usr/bin:/bin`;

export const searchFolders = (): string[] => [...new Set(searchPath().split(':').filter(isAbsolute))];

/** Returns the paths of all programs with this name, in `searchPath` order. Symlinks to the same file count once. */
export function programPaths(name: string): string[] {
  const byFile = new Map<string, string>();
  for (const path of searchFolders().map((folder) => join(folder, name))) {
    try {
      accessSync(path, constants.X_OK);
      const file = realpathSync(path);
      if (!byFile.has(file)) byFile.set(file, path);
    } catch {
      // the next folder may have it
    }
  }
  return [...byFile.values()];
}

export const isInstalled = (name: string): boolean => programPaths(name).length > 0;

/** crun comes first, because it needs a fifth of runc's time and memory. */
export const ociRuntimePaths = (): string[] => ['crun', 'runc'].flatMap(programPaths);

/**
 * Since util-linux 2.39, mount(8) uses fsconfig(2), which limits an overlay's list of layer paths to 256 bytes. This
 * variable makes it use mount(2), which accepts a whole memory page.
 */
export const mountEnvironment = { LIBMOUNT_FORCE_MOUNT2: 'always' } as const;

/**
 * A shell command that loads nft rules from its stdin.
 * Node.js gives child processes a socket as stdin, which nft 1.0.9 refuses, so `cat` turns it into a pipe.
 */
export const nftFromInput = 'cat | nft -f -';

/**
 * The environment for tar. A user's TAR_OPTIONS could change an archive's content. If a preloaded library is
 * missing, the loader prints a warning, which would count as a complaint of tar.
 */
export const tarEnvironment = (): NodeJS.ProcessEnv => ({
  ...process.env,
  LC_ALL: 'C',
  TAR_OPTIONS: undefined,
  LD_PRELOAD: undefined,
});
