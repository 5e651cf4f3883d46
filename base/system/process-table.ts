import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, readdirSync } from 'node:fs';

/** Reads facts about processes from /proc, or from ps on systems without it. */

/** Returns the fields of /proc/<pid>/stat after the command name, which can contain spaces and brackets. */
function procStat(pid: number): string[] | undefined {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
    return stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  } catch {
    return undefined;
  }
}

function ps(pid: number, column: string): string | undefined {
  // the printed start time must not depend on the time zone or locale
  const env = { ...process.env, TZ: 'UTC', LC_ALL: 'C' };
  try {
    return execFileSync('ps', ['-o', `${column}=`, '-p', String(pid)], { encoding: 'utf8', env }).trim() || undefined;
  } catch {
    return undefined;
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
      /^\d+$/.test(name) && procStat(Number(name))?.[1] === String(pid) ? [Number(name)] : [],
    );
  }
}

/** Returns the start time of a process, to recognize a reused pid; undefined if there is no such process. */
export function processStartOf(pid: number): string | undefined {
  return hasProc ? procStat(pid)?.[19] : ps(pid, 'lstart');
}

/** Returns the id of a process's group; undefined if there is no such process. */
export function processGroupOf(pid: number): string | undefined {
  return hasProc ? procStat(pid)?.[2] : ps(pid, 'pgid');
}

export function processStateOf(pid: number): 'running' | 'paused' | 'gone' {
  const letter = (hasProc ? procStat(pid)?.[0] : ps(pid, 'state'))?.[0];
  if (letter === undefined || letter === 'Z' || letter === 'X') return 'gone';
  return letter === 'T' || letter === 't' ? 'paused' : 'running';
}

/** Returns the resident memory in bytes; 0 if it is unknown. */
export function residentBytesOf(pid: number): number {
  if (!hasProc) return Number(ps(pid, 'rss') ?? 0) * 1024;
  try {
    const match = /^VmRSS:\s+(\d+) kB$/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'));
    return Number(match?.[1] ?? 0) * 1024;
  } catch {
    return 0;
  }
}
