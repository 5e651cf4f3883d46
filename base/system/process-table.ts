import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { processExists } from './process-exists.ts';
import { procNumber } from './proc-number.ts';
import { undefinedUnlessShortage } from './shortage.ts';

/**
 * Reads facts about processes from /proc, or from ps on systems without it. A lack of descriptors or memory never makes
 * a process count as ended: the functions throw, except for `processStateOf`.
 */

/** Reads /proc/<pid>/stat. Undefined without /proc, or if there is no such process. */
export function procStat(pid: number): Record<'state' | 'parent' | 'group' | 'started', string> | undefined {
  let stat: string;
  try {
    stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
  } catch (error) {
    return undefinedUnlessShortage(error);
  }
  if (stat === '') return undefined;
  // the command name before the fields can contain spaces and brackets
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  // the state is the main thread's. Until the other threads have ended too, the process holds its ports and files
  const state = fields[0] === 'Z' && Number(fields[17]) > 1 ? 'R' : (fields[0] ?? '');
  return { state, parent: fields[1] ?? '', group: fields[2] ?? '', started: fields[19] ?? '0' };
}

function ps(pid: number, column: string): string | undefined {
  // the printed start time must not depend on the time zone or locale
  const env = { ...process.env, TZ: 'UTC', LC_ALL: 'C' };
  try {
    return execFileSync('ps', ['-o', `${column}=`, '-p', String(pid)], { encoding: 'utf8', env }).trim() || undefined;
  } catch (error) {
    return undefinedUnlessShortage(error);
  }
}

/** without /proc, the functions below spawn `ps`, and `childrenOf` finds nothing */
export const hasProc = existsSync('/proc/self/stat');

/** Returns the pids of a process's running children. */
export function childrenOf(pid: number): number[] {
  if (!hasProc) return [];
  try {
    return readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ').filter(Boolean).map(Number);
  } catch {
    // the process has ended, or the kernel has no `children` file, so scan all processes
    return readdirSync('/proc').flatMap((name) =>
      /^\d+$/.test(name) && procStat(Number(name))?.parent === String(pid) ? [Number(name)] : [],
    );
  }
}

/** Returns the start time of a process, to recognize a reused pid; undefined if there is no such process. */
export function processStartOf(pid: number): string | undefined {
  return hasProc ? procStat(pid)?.started : ps(pid, 'lstart');
}

/** Returns the id of a process's group; undefined if there is no such process. */
export function processGroupOf(pid: number): string | undefined {
  return hasProc ? procStat(pid)?.group : ps(pid, 'pgid');
}

/** Never throws, because timers poll it. If the state cannot be read, a process that exists counts as running. */
export function processStateOf(pid: number): 'running' | 'paused' | 'gone' {
  let letter: string | undefined;
  try {
    letter = (hasProc ? procStat(pid)?.state : ps(pid, 'state'))?.[0];
  } catch {
    return pid > 0 && processExists(pid) ? 'running' : 'gone';
  }
  if (letter === undefined || letter === 'Z' || letter === 'X') return 'gone';
  return letter === 'T' || letter === 't' ? 'paused' : 'running';
}

/** Returns the resident memory in bytes; 0 if it is unknown. */
export function residentBytesOf(pid: number): number {
  if (!hasProc) return Number(ps(pid, 'rss') ?? 0) * 1024;
  return (procNumber(`/proc/${pid}/status`, 'VmRSS:') ?? 0) * 1024;
}
