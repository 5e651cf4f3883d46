import { readFileSync } from 'node:fs';
import { mkdir, rm, statfs, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { readNamesOrEmpty } from '../../../base/system/read-or-empty.ts';
import { sysctlNamespace } from '../../../base/system/sysctl-namespace.ts';
import { ownIds, type IdRange } from '../../../base/system/id-ranges.ts';
import { runProgram } from '../run-program.ts';
import { makeOwnedNamespaces, type PodNamespace } from './user-namespace.ts';
import type { PodIds } from '../bundle/pod-ids.ts';

const flags: Readonly<Record<PodNamespace, string>> = { network: '--net', ipc: '--ipc' };

/** The file system type that statfs(2) reports for namespace files. */
const namespaceFileSystem = 0x6e736673;

/** Throws if a sysctl would affect the host, and not only the pod. */
export function checkSysctls(names: readonly string[], own: readonly PodNamespace[]): void {
  for (const name of names) {
    if (!/^[\w./-]+$/.test(name) || /[./]{2}/.test(name)) throw new Error(`invalid sysctl "${name}"`);
    const namespace = sysctlNamespace(name);
    if (namespace === undefined) throw new Error(`sysctl "${name}" is not namespaced, so a pod cannot set it`);
    if (!own.includes(namespace)) throw new Error(`sysctl "${name}" is not allowed with the host's ${namespace}`);
  }
}

/**
 * A script that sets the sysctls in its arguments. If a write fails, the script prints the sysctl's name, because the
 * kernel's error does not include it.
 */
const prepare = readFileSync(new URL('./set-sysctls.sh', import.meta.url), 'utf8');

const pingGroups = 'net/ipv4/ping_group_range';
/** Lets all users listen on low ports and open ping sockets, as containerd 2 does. A leading `?` ignores a failure. */
const defaultSysctls = [
  ['?net/ipv4/ip_unprivileged_port_start', '0'],
  [`?${pingGroups}`, `0 ${2 ** 31 - 1}`],
] as const;

/** Caps a range of group ids at the highest mapped gid, because the kernel refuses unmapped ids. */
function withinGroups(range: string, gids: readonly IdRange[]): string {
  const last = Math.max(...gids.map(({ first, count }) => first + count - 1));
  return range.replace(/(?<=\s)\d+(?=\s*$)/, (end) => String(Math.min(Number(end), last)));
}

export interface NamespaceSettings {
  readonly own: readonly PodNamespace[];
  readonly sysctls: Readonly<Record<string, string>>;
  /** undefined if the pod has no user namespace of its own */
  readonly ids?: PodIds;
}

/** Creates namespaces that persist without a process, because each is bind-mounted on a file in `folder`. */
export async function makeNamespaces(folder: string, settings: NamespaceSettings): Promise<void> {
  const { own, sysctls, ids } = settings;
  checkSysctls(Object.keys(sysctls), own);
  await mkdir(folder, { recursive: true });
  const wanted = Object.entries(sysctls).map(
    ([name, value]) => [name.replace(/[./]/g, (mark) => (mark === '.' ? '/' : '.')), value] as const,
  );
  const gids = ids === undefined ? (await ownIds()).gids : [{ first: 0, count: ids.count }];
  const values = [...(own.includes('network') ? defaultSysctls : []), ...wanted].flatMap(([path, value]) => [
    path,
    path.endsWith(pingGroups) ? withinGroups(value, gids) : value,
  ]);
  if (ids !== undefined) {
    await makeOwnedNamespaces(folder, ids, own, prepare, values);
    return;
  }
  // a pod that needs no namespace gets an unused one, so that `hasNamespaces` can detect a reboot
  const made: readonly PodNamespace[] = own.length > 0 ? own : ['ipc'];
  for (const name of made) await writeFile(join(folder, name), '', { mode: 0o400 });
  const namespaces = made.map((name) => `${flags[name]}=${join(folder, name)}`);
  await runProgram(['unshare', ...namespaces, 'sh', '-c', prepare, 'sh', ...values]);
}

/** Returns false after a reboot, when the files still exist but the namespaces do not. */
export async function hasNamespaces(folder: string, own: readonly PodNamespace[]): Promise<boolean> {
  // older versions created no namespace for a pod that needs none
  const names = own.length > 0 ? own : await readNamesOrEmpty(folder);
  const found = await Promise.all(names.map((name) => isNamespace(join(folder, name))));
  return found.every(Boolean);
}

const isNamespace = (path: string): Promise<boolean> =>
  statfs(path).then(
    ({ type }) => type === namespaceFileSystem,
    () => false,
  );

export async function removeNamespaces(folder: string): Promise<void> {
  for (const name of await readNamesOrEmpty(folder)) {
    const path = join(folder, name);
    if (await isNamespace(path)) await runProgram(['umount', '--lazy', path]);
  }
  await rm(folder, { recursive: true, force: true });
}
