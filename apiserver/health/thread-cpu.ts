import { openSync, readSync } from 'node:fs';
import process from 'node:process';

const bytesMax = 100;

/** `process.threadCpuUsage` exists only in Node.js 23 and later. */
interface ThreadTimes {
  threadCpuUsage?(): { user: number; system: number };
}

/** Reads the CPU time of the main thread (whose id is the pid) from Linux's schedstat, which counts nanoseconds. */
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
