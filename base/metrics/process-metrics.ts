import { readdirSync } from 'node:fs';
import { machineTimeMs, systemClock } from '../clock.ts';
import { openFilesLimit } from '../system/descriptor-reserve.ts';
import { metric } from './metrics-text.ts';

/** Returns the current and the maximum number of open files; undefined if the system does not report them. */
function openFiles(): { open: number; max: number } | undefined {
  try {
    return { open: readdirSync('/proc/self/fd').length, max: openFilesLimit() };
  } catch {
    return undefined;
  }
}

const one = (name: string, kind: 'gauge' | 'counter', help: string, value: number): string =>
  metric(name, kind, help, [[{}, value]]);

/** Computed once, because alerts take any change for a restart. */
export const processStartSeconds = machineTimeMs(systemClock) / 1000 - process.uptime();

/** The process metrics that every Prometheus client library has. */
export function processMetrics(): string {
  const { user, system } = process.cpuUsage();
  const { rss, heapUsed, external } = process.memoryUsage();
  const files = openFiles();
  return [
    one('process_cpu_seconds_total', 'counter', 'CPU time spent.', (user + system) / 1e6),
    one('process_resident_memory_bytes', 'gauge', 'Memory in use.', rss),
    one(
      'process_start_time_seconds',
      'gauge',
      'Start time of the process, in seconds since 1970.',
      processStartSeconds,
    ),
    one('nodejs_heap_size_used_bytes', 'gauge', "Memory in use on Node.js's heap.", heapUsed),
    one('nodejs_external_memory_bytes', 'gauge', 'Memory in use outside the heap, such as buffers.', external),
    ...(files === undefined
      ? []
      : [
          one('process_open_fds', 'gauge', 'Open files and sockets.', files.open),
          one('process_max_fds', 'gauge', 'Maximum number of open files and sockets.', files.max),
        ]),
  ].join('');
}
