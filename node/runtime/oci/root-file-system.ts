import { mkdir, mkdtemp, rm, symlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { messageOf } from '../../../base/message-of.ts';
import { isInitialUserNamespace, ownIds } from '../../../base/system/id-ranges.ts';
import { isBelow } from '../../namespaces/machine-mounts.ts';
import { runProgram } from '../run-program.ts';

export type RootKind = 'overlay' | 'copy';

/** Escapes the characters that separate paths in mount options. */
const escaped = (path: string): string => path.replaceAll('\\', '\\\\').replaceAll(':', '\\:').replaceAll(',', '\\,');

function commonFolder(paths: readonly string[]): string {
  let common = dirname(paths[0] ?? '/');
  while (!paths.every((path) => isBelow(path, common))) common = dirname(common);
  return common;
}

/** The options of mount(2) must fit into one memory page. Each layer's path takes about 70 bytes of that. */
const optionBytesMax = 4000;

interface Writable {
  readonly upper: string;
  readonly work: string;
  readonly changesOwners: boolean;
}

const overlayOptions = (
  layers: readonly string[],
  more: readonly string[],
  writable?: Pick<Writable, 'upper' | 'work'>,
): string =>
  [
    `lowerdir=${layers.toReversed().join(':')}`,
    ...more,
    ...(writable ? [`upperdir=${writable.upper}`, `workdir=${writable.work}`] : []),
  ].join(',');

/** Mounts the layers through temporary symlinks with short names, so that the options fit even with many layers. */
async function mountByLinks(target: string, layers: readonly string[], more: readonly string[], writable?: Writable) {
  const links = await mkdtemp(join(tmpdir(), 'kuorum-layers-'));
  try {
    const names = layers.map((_, i) => String(i));
    for (const name of names) await symlink(layers[Number(name)] ?? '', join(links, name));
    const own = writable && { upper: escaped(writable.upper), work: escaped(writable.work) };
    await runProgram(['mount', '-t', 'overlay', 'overlay', '-o', overlayOptions(names, more, own), target], {
      cwd: links,
    });
  } finally {
    await rm(links, { recursive: true });
  }
}

/** Mounts an overlay of these folders, lowest first. All paths are absolute. */
export async function mountOverlay(target: string, layers: readonly string[], writable?: Writable): Promise<void> {
  // in a user namespace, overlayfs must keep its metadata in `user.` attributes, which rules out `metacopy`
  const inUserNamespace = !isInitialUserNamespace((await ownIds()).uids);
  const more = inUserNamespace ? ['userxattr'] : writable?.changesOwners ? ['metacopy=on'] : [];
  const cwd = commonFolder([...layers, ...(writable ? [writable.upper, writable.work] : [])]);
  const short = (path: string): string => escaped(relative(cwd, path));
  const own = writable && { upper: short(writable.upper), work: short(writable.work) };
  const options = overlayOptions(layers.map(short), more, own);
  if (Buffer.byteLength(options) > optionBytesMax) await mountByLinks(target, layers, more, writable);
  else await runProgram(['mount', '-t', 'overlay', 'overlay', '-o', options, target], { cwd });
}

const copyInto = (target: string, source: string) => runProgram(['cp', '-a', '--reflink=auto', `${source}/.`, target]);

/** Copies the layers into `root`. The fallback for when writable overlays do not work, as inside a container. */
async function copyLayers(folder: string, root: string, layers: readonly string[]): Promise<void> {
  if (layers.length === 1) {
    await copyInto(root, layers[0] as string);
    return;
  }
  const merged = join(folder, 'merged');
  await mkdir(merged);
  await mountOverlay(merged, layers);
  try {
    await copyInto(root, merged);
  } finally {
    await runProgram(['umount', merged]);
    await rm(merged, { recursive: true });
  }
}

export interface RootOptions {
  /** true if the caller will chown all files. With `metacopy`, overlayfs then does not copy their content */
  readonly changesOwners?: boolean;
  readonly onCopy: (reason: string) => void;
}

/**
 * Mounts an overlay of the image's layers (lowest first) at `rootfs` in `folder`. The container's writes go to `upper`.
 * If overlayfs fails, the container gets a copy.
 */
export async function makeRoot(
  folder: string,
  layers: readonly string[],
  { changesOwners = false, onCopy }: RootOptions,
): Promise<RootKind> {
  if (layers.length === 0) throw new Error('the image has no layers');
  const [root, upper, work] = ['rootfs', 'upper', 'work'].map((name) => join(folder, name)) as [string, string, string];
  for (const path of [root, upper, work]) await mkdir(path, { mode: 0o755 });
  try {
    await mountOverlay(root, layers, { upper, work, changesOwners });
    return 'overlay';
  } catch (error) {
    onCopy(messageOf(error));
    await copyLayers(folder, root, layers);
    return 'copy';
  }
}

/** Unmounts `path`, if something is mounted there. */
export async function unmount(path: string): Promise<void> {
  try {
    await runProgram(['umount', '--lazy', path]);
  } catch (error) {
    if (!/not mounted|no mount point|not found/.test(String(error))) throw error;
  }
}

/** Unmounts what `makeRoot` mounted. The files that the container wrote stay until `folder` is deleted. */
export const unmountRoot = (folder: string): Promise<void> => unmount(join(folder, 'rootfs'));
