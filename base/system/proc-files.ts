/** Reads /proc. All results are empty if it is absent, or if the process has exited or belongs to another user. */
import { readdirSync, readlinkSync } from 'node:fs';
import { textOrEmpty } from './text-or-empty.ts';

export function orEmptyList<T>(read: () => T[]): T[] {
  try {
    return read();
  } catch {
    return [];
  }
}

/** Returns the paths in a folder of a process, such as `task` or `fd`. */
export const procPaths = (pid: number, folder: string): string[] =>
  orEmptyList(() => readdirSync(`/proc/${pid}/${folder}`).map((name) => `/proc/${pid}/${folder}/${name}`));

/** Returns the targets of a process's descriptors: paths, or names such as `socket:[4711]`. */
export const openFilesOf = (pid: number): string[] =>
  procPaths(pid, 'fd').flatMap((path) => orEmptyList(() => [readlinkSync(path)]));

const listening = '0A';

/** Returns the listening TCP sockets of this network namespace. `file` is the name that `openFilesOf` returns. */
export const listeningSockets = (): { port: number; file: string }[] =>
  ['tcp', 'tcp6']
    .flatMap((table) => textOrEmpty(`/proc/net/${table}`).split('\n'))
    .flatMap((line) => {
      const [, address = '', , state, , , , , , inode] = line.trim().split(/\s+/);
      return state === listening ? [{ port: parseInt(address.slice(-4), 16), file: `socket:[${inode}]` }] : [];
    });
