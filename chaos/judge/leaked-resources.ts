import { existsSync, readFileSync, readdirSync, readlinkSync } from 'node:fs';
import { join } from 'node:path';
import { namespacesOf } from '../../cluster/cluster.ts';
import type { Layout } from '../../cluster/files.ts';
import { isBelow, mountsIn } from '../../node/namespaces/machine-mounts.ts';
import { orEmptyList } from '../../base/system/proc-files.ts';
import { textOrEmpty } from '../../base/system/text-or-empty.ts';

/** Finds the processes, mounts and cgroups that a stopped cluster has left on this machine, and describes each. */
export function findLeakedResources(layout: Layout): string[] {
  const { dataDir } = layout;
  const processes = readdirSync('/proc').filter((pid) => {
    if (!/^\d+$/.test(pid) || Number(pid) === process.pid) return false;
    const args = textOrEmpty(`/proc/${pid}/cmdline`).split('\0');
    const [folder = ''] = orEmptyList(() => [readlinkSync(`/proc/${pid}/cwd`)]);
    return `${folder}/`.startsWith(`${dataDir}/`) || args.includes(layout.runDir);
  });
  const mounts = mountsIn(readFileSync('/proc/self/mountinfo', 'utf8')).filter(({ path }) => isBelow(path, dataDir));
  const { cgroup } = namespacesOf(layout);
  const roots = ['/sys/fs/cgroup', ...readdirSync('/sys/fs/cgroup').map((name) => join('/sys/fs/cgroup', name))];
  return [
    ...processes.map((pid) => `process ${pid} is still running`),
    ...mounts.map(({ path }) => `a mount is left at ${path}`),
    ...roots.filter((root) => existsSync(join(root, cgroup))).map((root) => `cgroups are left in ${root}`),
  ];
}
