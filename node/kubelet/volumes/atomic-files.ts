import { createHash } from 'node:crypto';
import type { Dirent } from 'node:fs';
import { chmod, mkdir, readdir, readlink, rename, rm, symlink, writeFile } from 'node:fs/promises';
import { dirname, join, normalize } from 'node:path';
import { OnePerKey } from '../../../base/one-per-key.ts';
import { MissingSourceError } from '../sources/missing-source.ts';
import { changeOwner, setGroupRecursively, mayRead, setGroupId } from './volume-ownership.ts';

export interface VolumeFile {
  readonly data: Buffer;
  readonly mode: number | undefined;
  /** the owner; default: the kubelet's user */
  readonly user?: number;
}
export type VolumeFiles = ReadonlyMap<string, VolumeFile>;

export interface Access {
  /** the mode of files that have none of their own */
  readonly mode: number;
  /** the pod's fsGroup; this group gets read access in addition to each file's mode */
  readonly group?: number;
  /** the mode of the volume's own folder */
  readonly folderMode?: number;
}

/** Normalizes a path that is relative to the volume. Throws if it leads outside the volume. */
function inside(path: string): string {
  const clean = normalize(path);
  if (clean.startsWith('/') || clean.split('/').includes('..')) {
    throw new MissingSourceError(`invalid path: must not be absolute or contain '..': ${path}`);
  }
  return clean.replace(/\/$/, '');
}

const topOf = (path: string): string => inside(path).split('/')[0] ?? '';

/** Returns the name of the folder that `..data` will point to. It is a hash, so the same files give the same name. */
function versionOf(files: VolumeFiles, { mode, group }: Access): string {
  const hash = createHash('sha256').update(`${mode} ${group}`);
  for (const [path, file] of [...files].sort(([a], [b]) => (a < b ? -1 : 1))) {
    hash.update(JSON.stringify([path, file.mode ?? mode, file.user, file.data.length])).update(file.data);
  }
  return `..${hash.digest('hex').slice(0, 16)}`;
}

/**
 * serializes the writes to each folder, so that a starting container and a refresh do not write the same volume at once
 */
const writes = new OnePerKey();

/**
 * Replaces all files of a volume at once, so that readers never see half of an update:
 *
 *     volume/key          → ..data/key
 *     volume/..data       → ..4f2a
 *     volume/..4f2a/key
 */
export const writeAtomically = (folder: string, files: VolumeFiles, access: Access): Promise<void> =>
  writes.run(folder, () => write(folder, files, access));

/** Returns true if the folder has files from an earlier write. */
export const hasFiles = async (folder: string): Promise<boolean> =>
  (await readlink(join(folder, '..data')).catch(() => undefined)) !== undefined;

async function write(folder: string, files: VolumeFiles, access: Access): Promise<void> {
  const version = versionOf(files, access);
  const current = await readlink(join(folder, '..data')).catch(() => '');
  if (current !== version) await writeVersion(folder, files, access, version);
  // check the symlinks even if the files are unchanged: a full disk or a crash may have interrupted the last write
  const tops = new Set([...files.keys()].map(topOf));
  const entries = await readdir(folder, { withFileTypes: true });
  const present = new Set(entries.map(({ name }) => name));
  for (const top of tops) if (!present.has(top)) await symlink(`..data/${top}`, join(folder, top));
  await removeOthers(folder, entries, new Set([...tops, '..data', version]));
}

/** Writes the files into the folder `version`, and points `..data` at it. */
async function writeVersion(folder: string, files: VolumeFiles, access: Access, version: string): Promise<void> {
  const link = join(folder, '..data');
  const data = join(folder, version);
  await rm(data, { recursive: true, force: true });
  await mkdir(data, { recursive: true });
  await chmod(data, 0o755); // every user of the container must be able to enter the folders, whatever our umask is
  for (const [path, file] of files) {
    const target = join(data, inside(path));
    await mkdir(dirname(target), { recursive: true });
    for (let dir = dirname(target); dir.length > data.length; dir = dirname(dir)) await chmod(dir, 0o755);
    await writeFile(target, file.data);
    await chmod(target, file.mode ?? access.mode);
    if (file.user !== undefined) await changeOwner(target, file.user, -1);
  }
  if (access.group !== undefined) await setGroupRecursively(data, access.group, mayRead);
  if (access.group !== undefined) await changeOwner(folder, -1, access.group);
  await chmod(folder, (access.folderMode ?? 0o755) | (access.group === undefined ? 0 : setGroupId));
  await rm(`${link}_tmp`, { force: true });
  await symlink(version, `${link}_tmp`);
  await rename(`${link}_tmp`, link);
}

/**
 * Removes earlier data folders, and the symlinks of files that no longer exist.
 * All other entries stay: they are mount points, and removing them would detach their mounts.
 */
async function removeOthers(folder: string, entries: readonly Dirent[], kept: ReadonlySet<string>): Promise<void> {
  for (const entry of entries) {
    const isOurs = entry.isSymbolicLink() || entry.name.startsWith('..');
    if (isOurs && !kept.has(entry.name)) await rm(join(folder, entry.name), { recursive: true, force: true });
  }
}
