import { readdirSync, readlinkSync } from 'node:fs';
import { textOrEmpty } from '../../base/system/text-or-empty.ts';
import { hasProc } from '../../base/system/process-table.ts';

/** Returns an empty list if there is no /proc or if the read fails, as it does when the process has just exited. */
function orEmptyList<T>(read: () => T[]): T[] {
  try {
    return hasProc ? read() : [];
  } catch {
    return [];
  }
}

const threadsOf = (pid: number): string[] =>
  orEmptyList(() => readdirSync(`/proc/${pid}/task`).map((thread) => `/proc/${pid}/task/${thread}`));

/** Returns all descendants of a process. Linux lists the children of each thread separately. */
export const descendantsOf = (pid: number): number[] =>
  threadsOf(pid)
    .flatMap((thread) => textOrEmpty(`${thread}/children`).match(/\d+/g)?.map(Number) ?? [])
    .flatMap((child) => [child, ...descendantsOf(child)]);

/** True if a thread of these processes is running, or waits for a CPU or a disk. */
export const isAnyRunnable = (pids: readonly number[]): boolean =>
  pids.some((pid) => threadsOf(pid).some((thread) => /\) [RD] /.test(textOrEmpty(`${thread}/stat`))));

/** The start of Linux's ephemeral port range. */
const freePortsFrom = 32_768;
const listening = '0A';

/** True if one of these processes listens on a fixed (not ephemeral) TCP port. */
export function listensOnFixedPort(pids: readonly number[]): boolean {
  const files = pids.flatMap((pid) =>
    orEmptyList(() => readdirSync(`/proc/${pid}/fd`).map((fd) => `/proc/${pid}/fd/${fd}`)),
  );
  const open = new Set(files.flatMap((file) => orEmptyList(() => [readlinkSync(file)])));
  return ['tcp', 'tcp6']
    .flatMap((table) => textOrEmpty(`/proc/self/net/${table}`).split('\n'))
    .map((line) => line.trim().split(/\s+/))
    .some(
      ([, address = '', , state, , , , , , inode]) =>
        state === listening && open.has(`socket:[${inode}]`) && parseInt(address.slice(-4), 16) < freePortsFrom,
    );
}

/** Signals each pid, and ignores processes that have exited. A negative pid means a process group. */
export function signalAll(pids: readonly number[], signal: NodeJS.Signals): void {
  for (const pid of pids) {
    try {
      process.kill(pid, signal);
    } catch {
      // the process has ended, or is not the leader of a process group
    }
  }
}
