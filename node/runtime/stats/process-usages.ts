import { readlink } from 'node:fs/promises';
import { readNamesOrEmpty, readTextOrEmpty } from '../../../base/system/read-or-empty.ts';
import { allPids } from '../container/container-processes.ts';
import { procNumber } from '../../../base/system/proc-number.ts';

/** the length of a clock tick in /proc (USER_HZ = 100), which is the same on all machines that Node.js supports */
const nsPerTick = 1e7;
/** many ARM kernels have pages of 16 or 64 KiB */
let pageBytes: number | undefined;

export interface ProcessUsage {
  readonly cpuNs: number;
  readonly rssBytes: number;
}
export interface OpenFiles {
  readonly files: number;
  readonly sockets: number;
}

const mountsOf = (pid: number): Promise<string> => readlink(`/proc/${pid}/ns/mnt`).catch(() => '');

/**
 * The resource usage of containers' processes, from /proc.
 * Processes belong to a container if they share the mount namespace of its init process.
 */
export class ProcessUsages {
  readonly #pids: ReadonlyMap<string, readonly number[]>;

  private constructor(pids: ReadonlyMap<string, readonly number[]>) {
    this.#pids = pids;
  }

  static async now(): Promise<ProcessUsages> {
    const pids = new Map<string, number[]>();
    for (const pid of await allPids()) pids.getOrInsert(await mountsOf(pid), []).push(pid);
    return new ProcessUsages(pids);
  }

  /** `first`: the pid of the container's init process */
  async pidsOf(first: number): Promise<readonly number[]> {
    const mounts = await mountsOf(first);
    return mounts === '' ? [] : (this.#pids.get(mounts) ?? []);
  }

  async usageOf(first: number): Promise<ProcessUsage> {
    const pids = await this.pidsOf(first);
    pageBytes ??= (procNumber('/proc/self/smaps', 'KernelPageSize:') ?? 4) * 1024;
    return usageIn(await Promise.all(pids.map((pid) => readTextOrEmpty(`/proc/${pid}/stat`))), pageBytes);
  }

  async openFilesOf(first: number): Promise<OpenFiles> {
    let files = 0;
    let sockets = 0;
    for (const pid of await this.pidsOf(first)) {
      const folder = `/proc/${pid}/fd`;
      for (const fd of await readNamesOrEmpty(folder)) {
        files++;
        if ((await readlink(`${folder}/${fd}`).catch(() => '')).startsWith('socket:')) sockets++;
      }
    }
    return { files, sockets };
  }
}

/** Sums the usage of processes, given the text of each /proc/PID/stat. CPU time includes children that have exited. */
export function usageIn(stats: readonly string[], bytesPerPage: number): ProcessUsage {
  let cpuNs = 0;
  let rssBytes = 0;
  for (const text of stats) {
    // skip the command name, which is in parentheses and may contain anything. So `fields[0]` is field 3 of proc(5)
    const fields = text
      .slice(text.lastIndexOf(')') + 2)
      .split(' ')
      .map(Number);
    for (const ticks of fields.slice(11, 15)) cpuNs += ticks * nsPerTick;
    rssBytes += (fields[21] ?? 0) * bytesPerPage;
  }
  return { cpuNs, rssBytes };
}
