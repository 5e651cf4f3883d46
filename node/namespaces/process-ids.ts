import { readFileSync, readdirSync } from 'node:fs';
import { processStateOf } from '../../base/system/process-table.ts';
import { undefinedUnlessShortage } from '../../base/system/shortage.ts';

export interface ProcessNumbers {
  readonly pid: number;
  readonly parent: number;
  /** its PID in its own PID namespace; equal to `pid` if that namespace is ours */
  readonly own: number;
}

/** Parses the content of /proc/<pid>/status. */
export function numbersIn(text: string): ProcessNumbers {
  const field = (name: string): string => new RegExp(`^${name}:\\s+(.*)$`, 'm').exec(text)?.[1] ?? '';
  const pid = Number(field('Pid'));
  return { pid, parent: Number(field('PPid')), own: Number(field('NSpid').split(/\s+/).at(-1)) || pid };
}

/**
 * Returns our PID for the child of `parent` that has the PID `own` in its own namespace, or undefined if it exited.
 * A zombie has exited too: dash misses a SIGCHLD that arrives just before it waits for input, and reaps much later.
 */
export function childOf(parent: number, own: number): number | undefined {
  for (const name of readdirSync('/proc')) {
    if (!/^\d+$/.test(name)) continue;
    let text: string;
    try {
      text = readFileSync(`/proc/${name}/status`, 'latin1');
    } catch (error) {
      undefinedUnlessShortage(error);
      continue; // the process has just ended
    }
    const numbers = numbersIn(text);
    if (numbers.parent === parent && numbers.own === own && processStateOf(numbers.pid) !== 'gone') return numbers.pid;
  }
  return undefined;
}
