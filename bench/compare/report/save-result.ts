import { mkdirSync, writeFileSync } from 'node:fs';
import { cpus, loadavg } from 'node:os';
import { systemClock } from '../../../base/clock.ts';

/** Writes a result to bench/results, with its command and the machine. `date` in the result replaces the present. */
export function saveResult(
  name: string,
  command: string,
  result: { readonly date?: string; readonly [part: string]: unknown },
): void {
  const saved = {
    date: new Date(systemClock.nowMs()).toISOString(),
    command,
    machine: `${cpus().length} x ${cpus()[0]?.model ?? ''}`,
    load: loadavg().map((load) => Math.round(load * 10) / 10),
    node: process.version,
    ...result,
  };
  mkdirSync('bench/results', { recursive: true });
  const file = `bench/results/${name}.json`;
  writeFileSync(file, `${JSON.stringify(saved, null, 2)}\n`);
  console.log(`written to ${file}`);
}
