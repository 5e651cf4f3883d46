/** Checks the limits that `ulimit` sets. */
import { readdirSync } from 'node:fs';
import { openFilesLimit } from './descriptor-reserve.ts';
import { fault, findingText, ok, throwIfFault, warning, type Finding } from './finding.ts';
import { procNumber } from './proc-number.ts';

/** No cluster starts below `toStart`. A value below `min` is a fault, and one below `enough` a warning. */
const files = { toStart: 80, min: 1024, enough: 8192 } as const;
const threads = { toStart: 24, min: 128, enough: 1024 } as const;
/** Counting reads a file for each process, so it is skipped from this limit on. */
const uncountedLimit = 4096;

export function checkOpenFiles(limit = openFilesLimit()): Finding {
  if (limit === Infinity) return ok('open files', 'this system reports no limit');
  if (limit >= files.enough) return ok('open files', `a process may open ${limit} files`);
  const text = `a process may open only ${limit} files, and each connection counts as a file`;
  return (limit < files.min ? fault : warning)('open files', text, 'ulimit -n 65536');
}

export interface ProcessUse {
  /** how many processes and threads this user may run; Infinity if there is no limit */
  readonly limit: number;
  /** how many of them run now; 0 if the limit is high */
  readonly used: number;
}

function processUse(): ProcessUse {
  const uid = process.getuid?.();
  // the kernel does not apply this limit to root
  const limit = (uid === 0 ? undefined : procNumber('/proc/self/limits', 'Max processes')) ?? Infinity;
  if (limit >= uncountedLimit) return { limit, used: 0 };
  const own = readdirSync('/proc').filter(
    (pid) => /^\d+$/.test(pid) && procNumber(`/proc/${pid}/status`, 'Uid:') === uid,
  );
  return { limit, used: own.reduce((sum, pid) => sum + (procNumber(`/proc/${pid}/status`, 'Threads:') ?? 0), 0) };
}

export function checkProcessLimit({ limit, used } = processUse()): Finding {
  if (limit === Infinity) return ok('process limit', 'this user has no limit');
  if (limit - used >= threads.enough) return ok('process limit', `this user may run ${limit} processes and threads`);
  const text = `this user may run only ${limit} processes and threads, ${used} are running, and each component needs about 15`;
  const mend = 'Run `ulimit -u 8192`. If that is refused, raise nproc in /etc/security/limits.conf and log in again';
  return (limit - used < threads.min ? fault : warning)('process limit', text, mend);
}

/** Returns a message for each limit that is so low that components may fail. */
export const lowLimits = (limit = openFilesLimit(), use = processUse()): string[] =>
  [checkOpenFiles(limit), checkProcessLimit(use)].filter(({ state }) => state === 'fault').map(findingText);

/** Throws if a limit is too low for any cluster to start. Otherwise returns `lowLimits`. */
export function checkLimitsToStart(limit = openFilesLimit(), use = processUse()): string[] {
  if (limit < files.toStart) throwIfFault(checkOpenFiles(limit));
  if (use.limit - use.used < threads.toStart) throwIfFault(checkProcessLimit(use));
  return lowLimits(limit, use);
}
