import { join } from 'node:path';
import { readTextOrEmpty } from '../../../base/system/read-or-empty.ts';
import { cgroupMountsIn, findCgroupParent, ownCgroupIn } from '../../../base/system/cgroup-mounts.ts';
import type { CgroupRoots } from './pod-cgroups.ts';

/** Finds the folders under which the kubelet creates cgroups. Kuorum's container runtime uses the same folders. */
export async function cgroupRoots(): Promise<CgroupRoots> {
  const mounts = cgroupMountsIn(await readTextOrEmpty('/proc/self/mountinfo'));
  const { base, controllers } = await findCgroupParent(mounts, ownCgroupIn(await readTextOrEmpty('/proc/self/cgroup')));
  const isUnified = mounts.controllers.size === 0;
  if (base === undefined) return { isUnified, folders: new Map(), all: [] };
  const unified = mounts.unified === undefined ? [] : [join(mounts.unified, base)];
  const folders = [...controllers].flatMap((name) => {
    const folder = mounts.controllers.get(name) ?? unified[0];
    return folder === undefined ? [] : [[name, folder] as const];
  });
  return { isUnified, folders: new Map(folders), all: [...new Set([...mounts.controllers.values(), ...unified])] };
}
