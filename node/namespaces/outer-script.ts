import { shellQuote } from '../../base/text/shell-quote.ts';
import { removeCgroups } from './cgroup-scripts.ts';
import { begin, serve } from './init-process.ts';
import { single, turnOnIpv6 } from './ipv6.ts';
import { isBelow, outermost, type MachineMount } from './machine-mounts.ts';
import { disableIcmpRateLimit } from './node-script.ts';

export interface OuterNamespaces {
  /** the working directory of the init process */
  readonly folder: string;
  /**
   * the cluster and its nodes end when this file is deleted. The path is relative to `folder`, so that a new cluster's
   * state file at the same absolute path does not keep the old cluster running
   */
  readonly stateFile: string;
  /** the name of the cluster's cgroups */
  readonly cgroup: string;
  /** folders and files that nodes may write */
  readonly writable: readonly string[];
  /** shell commands that add, inside the namespaces, the folders that nodes need but this machine lacks */
  readonly addMissing: readonly string[];
  /** the namespaces end after this time */
  readonly secondsMax?: number | undefined;
  readonly toProtect: readonly MachineMount[];
  /** the addresses at which nodes reach the API servers. The router listens on them in these namespaces */
  readonly apiAddresses: readonly string[];
}

const checkSeconds = 5;

/**
 * Returns the script of the init process in the outer namespaces.
 * This machine's files are read-only there, except for the folders in `writable`.
 */
export function outerScript(options: OuterNamespaces): string {
  const { folder, stateFile, cgroup, writable, addMissing, toProtect, apiAddresses, secondsMax } = options;
  // the writable folder that contains `folder` is mounted back last, because that mount hides the mounts in `kept/`
  const kept = outermost(writable).sort((a, b) => Number(isBelow(folder, a)) - Number(isBelow(folder, b)));
  return [
    begin(),
    ...(secondsMax === undefined ? [] : [`(sleep ${secondsMax}; kill -TERM 1) &`]),
    ...(apiAddresses.some((address) => address.includes(':')) ? [turnOnIpv6] : []),
    ...apiAddresses.map((address) => `ip address add ${single(address)} dev lo`),
    'echo 1 >/proc/sys/net/ipv4/ip_forward',
    disableIcmpRateLimit,
    // bind-mount the writable folders to `kept/` before the mounts below make them read-only or cover them
    ...kept.flatMap((path, i) => [
      `if [ -d ${shellQuote(path)} ]; then mkdir -p kept/${i}; else install -D /dev/null kept/${i}; fi`,
      `mount --rbind ${shellQuote(path)} kept/${i}`,
    ]),
    ...toProtect.map(
      ({ path, options }) =>
        `mount --options-source disable -o ${shellQuote(`remount,bind,${options}`)} ${shellQuote(path)} 2>/dev/null ||
  [ ! -w ${shellQuote(path)} ] || echo ${shellQuote(`nodes can write in ${path}`)}`,
    ),
    ...addMissing,
    ...kept.map((path, i) => `mount --rbind kept/${i} ${shellQuote(path)}`),
    `cd ${shellQuote(folder)}`,
    'export XTABLES_LOCKFILE="$PWD/iptables.lock"', // /run is read-only here
    'set +e',
    // end the namespaces when the state file or the FIFO `commands` disappears. An interrupted start may leave an init
    // process whose PID was never saved. The next start recreates `folder`, which deletes the FIFO and ends that init
    `(while [ -e ${shellQuote(stateFile)} ] && [ -e commands ]; do sleep ${checkSeconds}; done`,
    // this subshell also removes the cgroups, because no other process is left to do it
    `kill -KILL -1; ${removeCgroups(cgroup)}; kill -TERM 1) &`,
    serve,
  ].join('\n');
}
