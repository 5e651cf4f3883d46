import { execFile } from 'node:child_process';
import { readFile, realpath } from 'node:fs/promises';
import { promisify } from 'node:util';
import { amountOf, podLimits } from '../../../api/pods/pod-resources.ts';
import type { EmptyDirVolumeSource, Pod } from '../../../api/types/core-v1.ts';
import { undefinedIfMissing } from '../../../base/files/is-missing.ts';

const run = promisify(execFile);

/** The kernel lists mount points without symlinks, but the kubelet's data folder may be one. */
const resolved = (folder: string): Promise<string> => realpath(folder).catch(() => folder);

/** Returns the mount points at or below the folder, the innermost first. Returns [] if /proc is missing. */
export async function mountsBelow(folder: string): Promise<string[]> {
  const mounts = (await readFile('/proc/self/mounts', 'utf8').catch(undefinedIfMissing)) ?? '';
  const paths = mounts
    .split('\n')
    .map((line) =>
      (line.split(' ')[1] ?? '').replace(/\\(\d{3})/g, (_, code: string) => String.fromCharCode(parseInt(code, 8))),
    );
  const top = await resolved(folder);
  return paths.filter((path) => path === top || path.startsWith(`${top}/`)).reverse();
}

export const isMounted = async (folder: string): Promise<boolean> =>
  (await mountsBelow(folder)).includes(await resolved(folder));

/** Returns a tmpfs volume's size: the smallest of its sizeLimit, the pod's memory limit and the node's memory. */
export function memoryVolumeBytes(pod: Pod, { sizeLimit }: EmptyDirVolumeSource, nodeMemory: string): number {
  const all = [amountOf('memory', nodeMemory), podLimits(pod)['memory'] ?? 0, amountOf('memory', sizeLimit ?? '0')];
  return Math.min(...all.filter((bytes) => bytes > 0));
}

/** Mounts a tmpfs on the folder, unless it is already mounted. */
export async function mountMemory(folder: string, bytes: number): Promise<void> {
  if (await isMounted(folder)) return;
  const size = Number.isFinite(bytes) ? ['-o', `size=${Math.ceil(bytes)}`] : [];
  await run('mount', ['-t', 'tmpfs', ...size, 'tmpfs', folder]);
}

/** Unmounts everything in a pod's folder, so that it can be deleted. */
export async function unmountBelow(folder: string): Promise<void> {
  for (const path of await mountsBelow(folder)) await run('umount', [path]);
}
