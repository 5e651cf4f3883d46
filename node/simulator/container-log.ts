import { mkdir, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { SimulatedProcess } from './simulated-process.ts';

/** Returns each line of `text` in CRI's format: `2026-01-02T03:04:05.678000000Z stdout F text`. */
export const criLogLine = (rfc3339: string, stream: 'stdout' | 'stderr', text: string): string =>
  text
    .split('\n')
    .map((line) => `${rfc3339} ${stream} F ${line}\n`)
    .join('');

const simulationNotice = 'kuorum-embedded: this container is simulated, no process runs';

/**
 * Returns the log lines of a simulated process. If it has no output, returns a notice that the container is simulated,
 * so that users do not wait for output. `command` is the container's command, or [] if the image's entry point runs.
 * `because` says why the pod is simulated without the user asking for it. If set, the notice always comes first.
 */
export function loggedLines(
  { lines }: Pick<SimulatedProcess, 'lines'>,
  command: readonly string[],
  image: string,
  because?: string,
): SimulatedProcess['lines'] {
  if (because) return [{ atMs: 0, text: `${simulationNotice}: ${because}` }, ...lines];
  if (lines.length > 0) return lines;
  const program = command.length > 0 ? command.join(' ') : `the entry point of ${image}`;
  return [{ atMs: 0, text: `${simulationNotice}: ${program}` }];
}

/** Appends to a log (`a`) or replaces it (`w`). Creates the file and its folder if necessary. */
export async function writeLog(path: string, lines: string, flag: 'a' | 'w'): Promise<void> {
  await mkdir(dirname(path), { recursive: true });
  await writeFile(path, lines, { flag, mode: 0o640 });
}
