import { join, relative } from 'node:path';

/** One of this machine's mounts. */
export interface MachineMount {
  readonly path: string;
  /** the per-mount options, such as `rw,nosuid,relatime`, without the file system's options */
  readonly options: string;
}

/** Decodes the octal escapes in a path from mountinfo, such as \040 for a space. */
const unescaped = (text: string): string =>
  text.replace(/\\([0-7]{3})/g, (_, digits: string) => String.fromCharCode(Number.parseInt(digits, 8)));

export const isBelow = (path: string, folder: string): boolean => path.startsWith(folder === '/' ? '/' : `${folder}/`);

/** Returns those of `folders` that are not inside another folder of the list. */
export const outermost = (folders: readonly string[]): string[] =>
  [...new Set(folders)].filter((folder) => !folders.some((other) => isBelow(folder, other)));

export const isAtOrBelow = (path: string, folder: string): boolean => path === folder || isBelow(path, folder);

/** Reads the text of /proc/self/mountinfo. If a path has several mounts, only the last is visible. */
export function mountsIn(text: string): MachineMount[] {
  const mounts = new Map<string, MachineMount>();
  for (const line of text.split('\n')) {
    const [, , , , path, options] = line.split(' ');
    if (path === undefined || options === undefined) continue;
    mounts.delete(unescaped(path));
    mounts.set(unescaped(path), { path: unescaped(path), options });
  }
  return [...mounts.values()];
}

/** Adds an entry for each top-level folder, such as /usr, for launchers that bind-mount each of them separately. */
export function withTopFolders(mounts: readonly MachineMount[], names: readonly string[]): MachineMount[] {
  const { options = 'rw' } = mounts.find(({ path }) => path === '/') ?? {};
  const missing = names.map((name) => `/${name}`).filter((path) => !mounts.some((mount) => mount.path === path));
  return [...mounts, ...missing.map((path) => ({ path, options }))];
}

/** The kernel's virtual file systems. They are not made read-only, because containers need them as they are. */
export const ofKernel = ['/proc', '/sys', '/dev'];

/** Returns the mounts to make read-only, so that a node cannot change this machine. */
export const mountsToProtect = (mounts: readonly MachineMount[]): MachineMount[] =>
  mounts.flatMap(({ path, options }) => {
    const words = options.split(',');
    if (ofKernel.some((folder) => isAtOrBelow(path, folder)) || words.includes('ro')) return [];
    return [{ path, options: ['ro', ...words.filter((word) => word !== 'rw')].join(',') }];
  });

/**
 * Returns `path` and all paths that reach the same file through bind mounts. `text` comes from /proc/self/mountinfo.
 */
export function allPathsOf(path: string, text: string): string[] {
  const mounts = text.split('\n').flatMap((line) => {
    const [, , device, root, at] = line.split(' ');
    return root === undefined || at === undefined ? [] : [{ device, root: unescaped(root), at: unescaped(at) }];
  });
  const own = mounts
    .filter(({ at }) => isAtOrBelow(path, at))
    .toSorted((a, b) => a.at.length - b.at.length)
    .at(-1);
  if (own === undefined) return [path];
  const inFileSystem = join(own.root, relative(own.at, path));
  const showing = mounts.filter(({ device, root }) => device === own.device && isAtOrBelow(inFileSystem, root));
  return [...new Set([path, ...showing.map(({ root, at }) => join(at, relative(root, inFileSystem)))])];
}
