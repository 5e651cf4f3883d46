import type { LogLine, LogSource } from './types.ts';

/** Longer lines are split. */
const lineBytesMax = 1024 * 1024;
const newline = 0x0a;

const stamped = /^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)(\.\d+)?(Z|[+-]\d\d:\d\d) ?/;

/** Parses a line like `2026-01-02T03:04:05.678901234Z text`. A line without a timestamp gets `previousMs`. */
export function parseLine(raw: string, source: LogSource, previousMs: number): LogLine {
  const match = stamped.exec(raw);
  if (match === null) return { source, time: '', atMs: previousMs, text: raw };
  const [stamp, seconds = '', fraction = '', zone = ''] = match;
  const atMs = Date.parse(seconds + zone) + Number(`0${fraction}`) * 1000;
  return { source, time: stamp.trimEnd(), atMs, text: raw.slice(stamp.length) };
}

/** Yields a log's lines, in one batch per chunk. The log must have been requested with timestamps. */
export async function* readLines(
  chunks: AsyncIterable<Uint8Array>,
  source: LogSource,
): AsyncGenerator<LogLine[], void, void> {
  let rest: Buffer = Buffer.alloc(0);
  let lastMs = 0;
  const parse = (bytes: Buffer): LogLine => {
    const line = parseLine(bytes.toString('utf8').replace(/\r$/, ''), source, lastMs);
    lastMs = line.atMs;
    return line;
  };
  for await (const chunk of chunks) {
    const bytes = rest.length === 0 ? Buffer.from(chunk) : Buffer.concat([rest, chunk]);
    const lines: LogLine[] = [];
    let from = 0;
    for (let at = bytes.indexOf(newline); at >= 0; at = bytes.indexOf(newline, from)) {
      lines.push(parse(bytes.subarray(from, at)));
      from = at + 1;
    }
    rest = bytes.subarray(from);
    if (rest.length > lineBytesMax) {
      lines.push(parse(rest));
      rest = Buffer.alloc(0);
    }
    if (lines.length > 0) yield lines;
  }
  if (rest.length > 0) yield [parse(rest)];
}
