import { constants, type Stats } from 'node:fs';
import { access, realpath, stat, writeFile } from 'node:fs/promises';
import { dirname, isAbsolute, join, resolve } from 'node:path';
import type { HostPathVolumeSource } from '../../../api/types/core-v1.ts';
import { makeFolder } from '../../../base/files/make-folder.ts';
import { PathRules } from '../../runtime/hiding/path-rules.ts';
import { onMachine } from '../../runtime/on-machine.ts';
import { MissingSourceError } from '../sources/missing-source.ts';

const directory = ['directory', (found: Stats) => found.isDirectory()] as const;
const file = ['file', (found: Stats) => found.isFile()] as const;
const types: Readonly<Record<string, readonly [name: string, matches: (found: Stats) => boolean]>> = {
  DirectoryOrCreate: directory,
  Directory: directory,
  FileOrCreate: file,
  File: file,
  BlockDevice: ['block device', (found) => found.isBlockDevice()],
  CharDevice: ['character device', (found) => found.isCharacterDevice()],
  Socket: ['socket file', (found) => found.isSocket()],
};

export interface HostPathPlace {
  /** the folder in which the node creates substitutes for paths that it cannot create on the machine */
  readonly standIns: string;
  /** true if no container mounts the volume for writing */
  readonly isReadOnly: boolean;
  readonly isSimulated?: boolean;
  readonly note: (message: string) => void;
}

const restart = 'run `kuorum down` and `kuorum up`';
export const writableAdvice = `list it in nodes.writablePaths in cluster.yaml. After you list or recreate a path, ${restart}`;

const isInOwnFolder = (path: string): boolean => /^\/(tmp|run)\//.test(path);
const statOf = (path: string): Promise<Stats | undefined> => stat(path).catch(() => undefined);
const codeOf = (error: unknown): string => (error as NodeJS.ErrnoException).code ?? '';

async function create(path: string, type: string): Promise<void> {
  if (type !== 'FileOrCreate') return makeFolder(path, 0o755);
  await makeFolder(dirname(path), 0o755);
  await writeFile(path, '', { flag: 'a', mode: 0o644 });
}

/**
 * Returns the path itself if it exists or can be created. If the node may not create it, creates and returns `standIn`,
 * a substitute among the node's own files. This resembles kind, where every hostPath is inside the node.
 */
async function locate(path: string, type: string, standIn: string): Promise<string> {
  if (await statOf(path)) return path;
  if (await statOf(standIn)) return standIn;
  if (type !== '' && !type.endsWith('OrCreate')) return path;
  try {
    await create(path, type);
    return path;
  } catch (error) {
    if (!['EROFS', 'EACCES', 'EPERM'].includes(codeOf(error))) throw error;
    await create(standIn, type);
    return standIn;
  }
}

/** Resolves a hostPath on this node, and checks its type. Creates the path if the type allows that. */
export async function hostPathOf({ path, type = '' }: HostPathVolumeSource, place: HostPathPlace): Promise<string> {
  if (type === '' && place.isSimulated) return path;
  if (!isAbsolute(path)) throw new MissingSourceError(`hostPath ${path} is relative; use an absolute path`);
  // refuse paths that are hidden from pods. The runtime checks too, but only after we have created the path
  const rules = await PathRules.ofThisNode();
  await rules.checkShown(path).catch((error: Error) => Promise.reject(new MissingSourceError(error.message)));
  // if a host folder is mounted into the node's /tmp or /run and then deleted, the node still sees it, with 0 links
  for (let each = path; isInOwnFolder(each); each = dirname(each)) {
    if ((await statOf(each))?.nlink !== 0) continue;
    throw new MissingSourceError(`${each} was deleted while the cluster ran. Once it exists again, ${restart}`);
  }
  const located = await locate(path, type, join(place.standIns, resolve('/', path)));
  const found = await statOf(located);
  const [name, matches] = types[type] ?? ['path', () => true];
  if (!found || !matches(found)) {
    const isOwn = !found && place.isSimulated !== true && isInOwnFolder(path);
    const note = isOwn
      ? ". A node has its own /tmp and /run; to use the machine's, list the path in nodes.readablePaths"
      : '';
    throw new MissingSourceError(`hostPath type check failed: ${path} is not a ${name}${note}`);
  }
  if (place.isReadOnly || place.isSimulated) return located;
  if (located !== path) {
    place.note(
      `The node cannot create ${path} on this machine, and uses the substitute ${onMachine(located)}. To use ${path}, create it, copy the substitute's files there, and ${writableAdvice}`,
    );
  } else if ((await access(path, constants.W_OK).then(() => '', codeOf)) === 'EROFS') {
    // for a symlink, name its target: adding the link to nodes.writablePaths has no effect if its folder is writable
    const target = await realpath(path);
    const subject = target === resolve(path) ? path : `${target}, the target of ${path},`;
    place.note(`${subject} is read-only for this node. To let pods write there, ${writableAdvice}`);
  }
  return located;
}
