import type { LogLine } from './types.ts';

interface Reader {
  readonly iterator: AsyncIterator<LogLine[]>;
  lines: readonly LogLine[];
  next: number;
}

/** Fetches the next lines, if the reader has none left. Returns false at the end of the log. */
async function fill(reader: Reader): Promise<boolean> {
  while (reader.next >= reader.lines.length) {
    const next = await reader.iterator.next();
    if (next.done === true) return false;
    reader.lines = next.value;
    reader.next = 0;
  }
  return true;
}

const headOf = ({ lines, next }: Reader): number => lines[next]?.atMs ?? Infinity;

/**
 * Merges finite logs by time, and keeps at most one chunk of each in memory:
 *
 *     a: 1 2 5
 *     b: 3 4 6   →   1 2 3 4 5 6
 */
export async function* mergeByTime(logs: readonly AsyncIterable<LogLine[]>[]): AsyncGenerator<LogLine[], void, void> {
  const all: Reader[] = logs.map((log) => ({ iterator: log[Symbol.asyncIterator](), lines: [], next: 0 }));
  try {
    const filled = await Promise.all(all.map(fill));
    const open = all.filter((_, index) => filled[index]);
    while (open.length > 0) {
      open.sort((a, b) => headOf(a) - headOf(b));
      const [first, second] = open as [Reader, Reader | undefined];
      const untilMs = second === undefined ? Infinity : headOf(second);
      const from = first.next;
      do first.next++;
      while (headOf(first) <= untilMs && first.next < first.lines.length);
      yield first.lines.slice(from, first.next);
      if (!(await fill(first))) open.shift();
    }
  } finally {
    await Promise.all(all.map(async ({ iterator }) => iterator.return?.()));
  }
}
