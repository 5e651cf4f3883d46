import { writeFileSync } from 'node:fs';
import { loadavg } from 'node:os';
import { rfc3339, systemClock } from '../../../base/clock.ts';
import { thisMachine } from '../../report/bench-result.ts';

const loadAtStart = Number(loadavg()[0]!.toFixed(1));

/** Writes a result to bench/results, with its command and the machine. Each item of a list takes one line. */
export function saveResult(name: string, result: Readonly<Record<string, unknown>>): void {
  const head = { date: rfc3339(systemClock.nowMs()), command: process.env['KUORUM_BENCH'], machine: thisMachine() };
  const fields = Object.entries({ ...head, loadAtStart, ...result }).map(([key, value]) => {
    const items = Array.isArray(value) && value.map((item) => `\n    ${JSON.stringify(item)}`);
    return `  ${JSON.stringify(key)}: ${items ? `[${items.join(',')}\n  ]` : JSON.stringify(value)}`;
  });
  const file = `bench/results/${name}.json`;
  writeFileSync(file, `{\n${fields.join(',\n')}\n}\n`);
  console.log(`written to ${file}`);
}
