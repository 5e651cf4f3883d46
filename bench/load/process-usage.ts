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

export function residentBytes(pid: number): number {
  const status = readFileSync(`/proc/${pid}/status`, 'utf8');
  return Number(/^VmRSS:\s+(\d+) kB/m.exec(status)?.[1] ?? 0) * 1024;
}

/**
 * Returns a process's proportional set size (PSS).
 * A page that n processes share counts as 1/n of a page for each, so PSS values add up to the total memory.
 */
export function shareBytes(pid: number): number {
  const rollup = readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8');
  return Number(/^Pss:\s+(\d+) kB/m.exec(rollup)?.[1] ?? 0) * 1024;
}

/** Returns how often the process's threads woke up since their start. */
export function wakeUps(pid: number): number {
  let sum = 0;
  for (const thread of readdirSync(`/proc/${pid}/task`)) {
    const status = readFileSync(`/proc/${pid}/task/${thread}/status`, 'utf8');
    sum += Number(/^voluntary_ctxt_switches:\s+(\d+)/m.exec(status)?.[1] ?? 0);
  }
  return sum;
}

/** Returns the process ids of a cluster that `kuorum up` started, by component. */
export function componentPids(dataDir: string): Map<string, number> {
  const folder = join(dataDir, 'run');
  const pidOf = (file: string): number => (JSON.parse(readFileSync(join(folder, file), 'utf8')) as { pid: number }).pid;
  const files = readdirSync(folder).filter((file) => file.endsWith('.json'));
  return new Map(files.sort().map((file) => [plainName(file.replace('.json', '')), pidOf(file)]));
}
