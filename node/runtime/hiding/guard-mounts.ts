/**
 * Restricts a container's mounts to the paths that pods may read and write. Hidden paths get a "cover": a mount on top
 * of them. If ~/.kube/cache is listed as visible (`shown`), a mount of /home/ann at /mnt becomes:
 *
 *     /mnt                  a cover: a read-only folder made for this container, empty except for mount points
 *     /mnt/src              /home/ann/src
 *     /mnt/src/app/.kuorum  a cover
 *     /mnt/.kube/cache      /home/ann/.kube/cache
 */
import type { Stats } from 'node:fs';
import { access, chmod, constants, mkdir, readFile, readlink, stat, symlink, writeFile } from 'node:fs/promises';
import { dirname, join, relative, resolve } from 'node:path';
import { readEntriesOrEmpty } from '../../../base/system/read-or-empty.ts';
import { mountPropagation, type Mount } from '../../cri/types.ts';
import { isAtOrBelow, isBelow, mountsIn } from '../../namespaces/machine-mounts.ts';
import type { PathRules } from './path-rules.ts';

/**
 * True if the path is on a read-only mount. The container's mount must then be marked read-only too, or crun and newer
 * runc would make it writable.
 */
async function isReadOnly(path: string): Promise<boolean> {
  const code = await access(path, constants.W_OK).catch((error: unknown) => (error as NodeJS.ErrnoException).code);
  if (code !== 'EACCES') return code === 'EROFS';
  const around = mountsIn(await readFile('/proc/self/mountinfo', 'utf8')).filter((each) =>
    isAtOrBelow(path, each.path),
  );
  const innermost = around.toSorted((a, b) => a.path.length - b.path.length).at(-1);
  return innermost?.options.split(',').includes('ro') === true;
}

async function makeMountPoint(path: string, like: Stats): Promise<void> {
  await mkdir(like.isDirectory() ? path : dirname(path), { recursive: true });
  if (!like.isDirectory()) await writeFile(path, '');
}

/**
 * Returns the read-only home folders in the mount. Each gets one cover over the whole folder, which also hides dot
 * files that are created later. A writable home gets no cover, because a cover would stop pods from adding files to it.
 */
async function homesToCover({ hostPath, readonly }: Mount, rules: PathRules): Promise<string[]> {
  const homes = rules.paths.homes.filter((home) => isAtOrBelow(home, hostPath) && !rules.hides(home));
  const areReadOnly = await Promise.all(homes.map(async (home) => readonly === true || (await isReadOnly(home))));
  return homes.filter((_, i) => areReadOnly[i]);
}

/** Returns the paths in the mount that may need a cover, or may need to be visible inside one. Parents come first. */
async function coverBoundariesIn({ hostPath }: Mount, { paths }: PathRules): Promise<string[]> {
  const homes = paths.homes.filter((home) => isAtOrBelow(home, hostPath));
  const entries = await Promise.all(
    homes.map(async (home) => (await readEntriesOrEmpty(home)).map(({ name }) => join(home, name))),
  );
  const all = new Set([...homes, ...entries.flat(), ...paths.hidden, ...paths.shown]);
  return [...all].filter((path) => isAtOrBelow(path, hostPath)).toSorted((a, b) => a.length - b.length);
}

/** Returns the mount with its covers, which it creates in `folder`. */
async function withCovers(mount: Mount, rules: PathRules, folder: string): Promise<Mount[]> {
  const homes = await homesToCover(mount, rules);
  const made: { readonly path: string; readonly source: string }[] = [{ path: mount.hostPath, source: mount.hostPath }];
  for (const path of await coverBoundariesIn(mount, rules)) {
    const outer = made.findLast((each) => isBelow(path, each.path));
    const mountPoint =
      outer && outer.source !== outer.path ? join(outer.source, relative(outer.path, path)) : undefined;
    const needsCover = homes.includes(path) || (rules.hides(path) && mountPoint === undefined);
    if (!needsCover && (mountPoint === undefined || rules.hides(path))) continue;
    const [link, found] = await Promise.all([readlink(path).catch(() => undefined), stat(path).catch(() => undefined)]);
    if (link !== undefined && mountPoint !== undefined) await symlink(link, mountPoint);
    if (link !== undefined || found === undefined) continue;
    if (mountPoint !== undefined) await makeMountPoint(mountPoint, found);
    const source = needsCover ? join(folder, String(made.length)) : path;
    if (needsCover) await makeMountPoint(source, found).then(() => chmod(source, found.mode & 0o777));
    made.push({ path, source });
  }
  const sources = new Map(made.map(({ path, source }) => [path, source]));
  return Promise.all(
    [...sources].map(async ([path, source]) => ({
      ...mount,
      containerPath: join(mount.containerPath, relative(mount.hostPath, path)),
      hostPath: source,
      readonly: mount.readonly === true || source !== path || (await isReadOnly(path)),
    })),
  );
}

/**
 * Returns the requested mounts plus their covers. The host paths in `mounts` must not contain symlinks. `folder` is the
 * container's folder.
 */
export async function guardMounts(mounts: readonly Mount[], rules: PathRules, folder: string): Promise<Mount[]> {
  const guarded = mounts.map(async (mount, i): Promise<Mount[]> => {
    // a bidirectional mount gets no covers: they would propagate to the node, and hide the kubelet's keys from the
    // kubelet. Only privileged containers have such mounts
    if (mount.propagation === mountPropagation['Bidirectional'])
      return [{ ...mount, readonly: mount.readonly === true || (await isReadOnly(mount.hostPath)) }];
    const inner = mounts.map(({ containerPath }) => resolve('/', containerPath));
    const own = inner[i] ?? '';
    const isReplaced = (path: string): boolean =>
      inner.some((other) => isBelow(other, own) && isAtOrBelow(resolve('/', path), other));
    const all = await withCovers(mount, rules, join(folder, 'covers', String(i)));
    return all.filter(({ containerPath }) => !isReplaced(containerPath));
  });
  return (await Promise.all(guarded)).flat();
}
