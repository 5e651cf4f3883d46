import { lstat, mkdir, stat, writeFile } from 'node:fs/promises';
import { dirname, join, relative, resolve } from 'node:path';
import type { Mount } from '../../cri/types.ts';

/** Files that the runtime mounts into every container. Their `hostPath` is a placeholder for any file. */
const ofRuntime = ['/etc/hostname', '/etc/resolv.conf'].map((containerPath) => ({
  containerPath,
  hostPath: '/dev/null',
}));

const targetOf = ({ containerPath }: Mount): string => resolve('/', containerPath);

/**
 * Creates the mount points of mounts that are nested in ConfigMap, Secret and similar volumes. Containers get these
 * volumes read-only. So the runtime cannot create the mount points, and no container can have planted a symlink.
 */
export async function makeMountPoints(mounts: readonly Mount[], isOfObjects: (mount: Mount) => boolean): Promise<void> {
  const innermostFirst = mounts.toSorted((a, b) => targetOf(b).length - targetOf(a).length);
  for (const inner of [...mounts, ...ofRuntime]) {
    const outer = innermostFirst.find((each) => targetOf(inner).startsWith(`${targetOf(each)}/`));
    if (outer === undefined || !isOfObjects(outer)) continue;
    const point = join(outer.hostPath, relative(targetOf(outer), targetOf(inner)));
    if (await lstat(point).catch(() => undefined)) continue;
    const isFile = (await stat(inner.hostPath).catch(() => undefined))?.isDirectory() === false;
    await mkdir(isFile ? dirname(point) : point, { recursive: true });
    if (isFile) await writeFile(point, '');
  }
}
