import { textOrEmpty } from '../../base/system/text-or-empty.ts';
import { listeningSockets, openFilesOf, procPaths } from '../../base/system/proc-files.ts';

/** Returns all descendants of a process. Linux lists the children of each thread separately. */
export const descendantsOf = (pid: number): number[] =>
  procPaths(pid, 'task')
    .flatMap((thread) => textOrEmpty(`${thread}/children`).match(/\d+/g)?.map(Number) ?? [])
    .flatMap((child) => [child, ...descendantsOf(child)]);

/** True if a thread of these processes is running, or waits for a CPU or a disk. */
export const isAnyRunnable = (pids: readonly number[]): boolean =>
  pids.some((pid) => procPaths(pid, 'task').some((thread) => /\) [RD] /.test(textOrEmpty(`${thread}/stat`))));

/** The start of Linux's ephemeral port range. */
const freePortsFrom = 32_768;

/** True if one of these processes listens on a fixed (not ephemeral) TCP port. */
export function listensOnFixedPort(pids: readonly number[]): boolean {
  const open = new Set(pids.flatMap(openFilesOf));
  return listeningSockets().some(({ port, file }) => port < freePortsFrom && open.has(file));
}
