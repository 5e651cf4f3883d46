import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { hasProc } from '../../base/system/process-table.ts';
import { plainName } from '../../cluster/state/layout/component-names.ts';

/** Times in /proc/<pid>/stat are in ticks. Every common Linux has 100 ticks per second (USER_HZ). */
const ticksPerSecond = 100;

function secondsIn(statFile: string): number {
  const stat = readFileSync(statFile, 'utf8');
  // the program's name may contain any character, so split only the text after its closing parenthesis
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return (Number(fields[11]) + Number(fields[12])) / ticksPerSecond;
}

/** Returns the CPU seconds (user plus kernel) that a process has used since its start. */
export function cpuSeconds(pid: number): number {
  if (hasProc) return secondsIn(`/proc/${pid}/stat`);
  const time = execFileSync('ps', ['-o', 'time=', '-p', `${pid}`], { encoding: 'utf8' }); // 1:02.50
  return time.split(':').reduce((seconds, part) => seconds * 60 + Number(part), 0);
}

/** Returns the CPU seconds of each thread of a process, by the thread's id. It is empty on systems other than Linux. */
export function threadSeconds(pid: number): Map<number, number> {
  const threads = new Map<number, number>();
  for (const id of hasProc ? readdirSync(`/proc/${pid}/task`) : []) {
    try {
      threads.set(Number(id), secondsIn(`/proc/${pid}/task/${id}/stat`));
    } catch {
      // the thread has just ended
    }
  }
  return threads;
}

/** Returns the number after `label` in a file of /proc. Throws if the process is gone, so that its figure is not 0. */
const numberIn = (file: string, label: string): number =>
  Number(new RegExp(`^${label}:\\s+(\\d+)`, 'm').exec(readFileSync(file, 'utf8'))?.[1] ?? 0);

export const residentBytes = (pid: number): number => numberIn(`/proc/${pid}/status`, 'VmRSS') * 1024;

/**
 * Returns a process's proportional set size (PSS).
 * A page that n processes share counts as 1/n of a page for each, so PSS values add up to the total memory.
 */
export const shareBytes = (pid: number): number => numberIn(`/proc/${pid}/smaps_rollup`, 'Pss') * 1024;

/** Returns how often the process's threads woke up since their start. */
export const wakeUps = (pid: number): number =>
  readdirSync(`/proc/${pid}/task`).reduce(
    (sum, id) => sum + numberIn(`/proc/${pid}/task/${id}/status`, 'voluntary_ctxt_switches'),
    0,
  );

/** Returns the process ids of a cluster that `kuorum up` started, by component. */
export function componentPids(dataDir: string): Map<string, number> {
  const folder = join(dataDir, 'run');
  const pidOf = (file: string): number => (JSON.parse(readFileSync(join(folder, file), 'utf8')) as { pid: number }).pid;
  const files = readdirSync(folder).filter((file) => file.endsWith('.json'));
  return new Map(files.sort().map((file) => [plainName(file.replace('.json', '')), pidOf(file)]));
}
