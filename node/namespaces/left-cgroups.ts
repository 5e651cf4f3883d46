import { createHash } from 'node:crypto';
import { readFileSync, readdirSync, readlinkSync, rmdirSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import { textOrEmpty } from '../../base/system/text-or-empty.ts';

/** Returns a cluster's cgroup name. `folder` is the parent of the working directories of its init processes. */
export const clusterCgroup = (folder: string): string =>
  `kuorum-${createHash('sha256').update(folder).digest('hex').slice(0, 12)}`;

const cgroupsIn = (text: string): string[] => text.match(/kuorum-[0-9a-f]{12}/g) ?? [];
const isClusterCgroup = (name: string): boolean => cgroupsIn(name)[0] === name;
const machineCgroups = '/sys/fs/cgroup';
/** The inode number of the machine's initial PID namespace. */
const machineProcesses = 'pid:[4026531836]';
const initCommand = 'sh\0./first.sh\0';

const entriesOf = (folder: string): string[] => {
  try {
    return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => (entry.isDirectory() ? [entry.name] : []));
  } catch {
    return []; // the folder is gone, or this system has none
  }
};

/** Returns the cluster cgroups that this user owns, in the hierarchies of cgroup v1 and v2. */
function ownCgroups(root: string): string[] {
  const hierarchies = [root, ...entriesOf(root).map((name) => join(root, name))];
  return hierarchies
    .flatMap((folder) =>
      entriesOf(folder)
        .filter(isClusterCgroup)
        .map((name) => join(folder, name)),
    )
    .filter((path) => statSync(path, { throwIfNoEntry: false })?.uid === process.getuid?.());
}

const isInit = (pid: string): boolean => /^\d+$/.test(pid) && textOrEmpty(`/proc/${pid}/cmdline`) === initCommand;

/**
 * Returns the cgroups named in the scripts of running init processes. We cannot compute the names from the processes'
 * folders, because the kernel resolves symlinks in those paths. Throws if a script is unreadable.
 */
function cgroupsInUse(): Set<string> {
  const scripts = readdirSync('/proc')
    .filter(isInit)
    .map((pid) => `/proc/${pid}/cwd/first.sh`)
    .filter((script) => statSync(script, { throwIfNoEntry: false })); // a deleted cluster has no script
  return new Set(scripts.flatMap((script) => cgroupsIn(readFileSync(script, 'utf8'))));
}

/** Removes a cgroup and its descendants, except those with processes, which the kernel refuses to remove. */
function removeEmpty(path: string): void {
  for (const name of entriesOf(path)) removeEmpty(join(path, name));
  try {
    rmdirSync(path);
  } catch {
    // the cgroup is in use
  }
}

/**
 * Removes the empty cgroups of this user's deleted clusters. They are left behind if someone deletes a cluster's data
 * folder and kills its processes. Returns the names of the removed cgroups.
 *
 * Inside a container it removes nothing, because it cannot see whether clusters outside are still running.
 */
export function removeLeftoverCgroups(root = machineCgroups): string[] {
  try {
    if (readlinkSync('/proc/self/ns/pid') !== machineProcesses) return [];
    // list cgroups before processes. A cluster's init process predates its cgroups, so new ones never look unused
    const paths = ownCgroups(root);
    const inUse = paths.length === 0 ? new Set<string>() : cgroupsInUse();
    const left = paths.filter((path) => !inUse.has(basename(path)));
    for (const path of left) removeEmpty(path);
    const removed = left.filter((path) => statSync(path, { throwIfNoEntry: false }) === undefined);
    return [...new Set(removed.map((path) => basename(path)))];
  } catch {
    return []; // this system has no /proc, or a process could not be read
  }
}
