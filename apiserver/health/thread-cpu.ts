import { openSync, readSync } from 'node:fs';
import process from 'node:process';

const bytesMax = 100;

/** Node.js 23 and later */
interface ThreadTimes {
  threadCpuUsage?(): { user: number; system: number };
}

/** Reads a thread's CPU nanoseconds from Linux's schedstat. The main thread's id equals the process id. */
function fromLinux(): (() => number) | undefined {
  try {
    const file = openSync(`/proc/self/task/${process.pid}/schedstat`, 'r');
    const buffer = Buffer.alloc(bytesMax);
    const read = (): number =>
      Number.parseInt(buffer.toString('latin1', 0, readSync(file, buffer, 0, bytesMax, 0)), 10) / 1e6;
    return Number.isNaN(read()) ? undefined : read;
  } catch {
    return undefined;
  }
}

/**
 * Returns a function that reads the main thread's CPU time in milliseconds. Undefined if the system does not report it.
 */
export function mainThreadCpu(): (() => number) | undefined {
  const times = process as ThreadTimes;
  if (times.threadCpuUsage === undefined) return fromLinux();
  return () => {
    const { user = 0, system = 0 } = times.threadCpuUsage?.() ?? {};
    return (user + system) / 1000;
  };
}
