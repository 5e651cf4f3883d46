import { access, constants, mkdir, readFile, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { readTextOrEmpty } from './read-or-empty.ts';

/** The cgroup mount points: one per controller for cgroups v1, and a single one for v2. A system can have both. */
export interface CgroupMounts {
  readonly controllers: ReadonlyMap<string, string>;
  readonly unified: string | undefined;
}

/** `text` is the content of /proc/self/mountinfo. */
export function cgroupMountsIn(text: string): CgroupMounts {
  const controllers = new Map<string, string>();
  let unified: string | undefined;
  for (const line of text.split('\n')) {
    const [before = '', after = ''] = line.split(' - ');
    const path = before.split(' ')[4] ?? '';
    const [type, , options = ''] = after.split(' ');
    if (type === 'cgroup2') unified = path;
    if (type !== 'cgroup') continue;
    for (const option of options.split(',')) if (!['rw', 'ro'].includes(option)) controllers.set(option, path);
  }
  // a v1 mount without resource controllers, such as the net_cls of a VPN client, leaves the limits to v2
  if (unified !== undefined && !['cpu', 'memory', 'pids'].some((name) => controllers.has(name))) controllers.clear();
  return { controllers, unified };
}

/**
 * The name of the cgroup for Kuorum's node processes. Its parent is the cgroup that systemd delegates to Kuorum.
 * In cgroups v2, limits work only if the parent cgroup has no processes of its own.
 * So the node processes move into this child, and the containers' cgroups become its siblings.
 */
export const agentsCgroup = 'kuorum-agents';

/**
 * A shell script that moves itself into the child cgroup `agentsCgroup`, enables the cgroup controllers for that child
 * and its siblings, and execs its arguments. Run it as `systemd-run --user --scope --property=Delegate=yes sh -c SCRIPT
 * sh COMMAND…`. The script must not use `$$` or `${NAME}`, which systemd replaces since version 258.
 */
export const enterAgentsCgroup = `
own=/sys/fs/cgroup$(sed -n 's/^0:://p' /proc/self/cgroup)
if [ -f "$own/cgroup.controllers" ] && mkdir -p "$own/${agentsCgroup}" && echo 0 >"$own/${agentsCgroup}/cgroup.procs"; then
  for name in $(cat "$own/cgroup.controllers"); do echo "+$name" >"$own/cgroup.subtree_control"; done
fi 2>/dev/null
exec "$@"`;

const canWrite = (path: string): Promise<boolean> =>
  access(path, constants.W_OK).then(
    () => true,
    () => false,
  );

/** Enables the controllers for the children of a cgroup. Resolves with the names of the enabled controllers. */
async function delegatedIn(folder: string): Promise<string[]> {
  const names = async (file: string): Promise<string[]> =>
    (await readTextOrEmpty(join(folder, file))).trim().split(/\s+/).filter(Boolean);
  for (const name of await names('cgroup.controllers')) {
    await writeFile(join(folder, 'cgroup.subtree_control'), `+${name}`).catch(() => {}); // some cannot be enabled
  }
  return names('cgroup.subtree_control');
}

/**
 * True for a cgroup with processes, such as a container's root cgroup. The children of such a cgroup cannot have
 * limits. False for the machine's root cgroup, which is exempt from that rule and has no `cgroup.type`.
 */
const isOccupied = (folder: string): Promise<boolean> =>
  Promise.all(['cgroup.type', 'cgroup.procs'].map((file) => readFile(join(folder, file), 'utf8'))).then(
    ([, processes]) => processes !== '',
    () => false,
  );

export interface CgroupPlace {
  /** the parent of the containers' cgroups; undefined if this process may not create cgroups */
  readonly base: string | undefined;
  /** the controllers that are available for the containers' cgroups */
  readonly controllers: ReadonlySet<string>;
}

/** Finds the parent for the cgroups of containers. `ownPath` is this process's cgroup v2 path. */
export async function findCgroupParent({ controllers, unified }: CgroupMounts, ownPath: string): Promise<CgroupPlace> {
  const nowhere = { base: undefined, controllers: new Set<string>() };
  if (controllers.size > 0) {
    const writable = await Promise.all([...new Set(controllers.values())].map(canWrite));
    return writable.every(Boolean) ? { base: '', controllers: new Set(controllers.keys()) } : nowhere;
  }
  if (unified === undefined) return nowhere;
  // the parent must be the root, or Kuorum's own cgroup: any other would need its processes moved out first
  const base = basename(ownPath) === agentsCgroup ? dirname(ownPath).replace(/^\/$/, '') : '';
  const folder = join(unified, base);
  if (!(await canWrite(join(folder, 'cgroup.subtree_control'))) || (await isOccupied(folder))) return nowhere;
  return { base, controllers: new Set(await delegatedIn(folder)) };
}

/** Returns this process's cgroup v2 path. `text` is the content of /proc/self/cgroup. */
export const ownCgroupIn = (text: string): string => /^0::(.*)$/m.exec(text)?.[1] ?? '/';

/**
 * Moves this process into `agentsCgroup` if it is alone in a writable cgroup, like the main process of a systemd unit
 * with `Delegate=yes`. A system unit that runs as an ordinary user cannot request a scope from systemd, so the
 * containers' cgroups are created inside the unit.
 */
export async function enterDelegatedCgroup(root = '/sys/fs/cgroup', ownFile = '/proc/self/cgroup'): Promise<void> {
  try {
    const own = join(root, ownCgroupIn(await readFile(ownFile, 'utf8')));
    if ((await readFile(join(own, 'cgroup.procs'), 'utf8')).trim() !== String(process.pid)) return;
    await mkdir(join(own, agentsCgroup), { recursive: true });
    await writeFile(join(own, agentsCgroup, 'cgroup.procs'), String(process.pid));
  } catch {
    // this fails with cgroups v1, or if the cgroup is not delegated. Nodes warn if they cannot limit containers
  }
}
