/** A line of a log file in CRI's format: `2026-01-02T03:04:05.678901234Z stdout F text`. */
export interface LogLine {
  readonly time: string;
  readonly atMs: number;
  readonly stream: 'stdout' | 'stderr';
  /** the text, with a line break unless the line is partial (`P`) */
  readonly text: Buffer;
}

const space = 0x20;

/** Returns undefined if the line is not in CRI's format. Pass `raw` without its line break. */
export function parseLogLine(raw: Buffer): LogLine | undefined {
  const first = raw.indexOf(space);
  const second = raw.indexOf(space, first + 1);
  const third = raw.indexOf(space, second + 1);
  if (first < 0 || second < 0 || third < 0) return undefined;
  const time = raw.toString('latin1', 0, first);
  const atMs = Date.parse(time);
  const stream = raw.toString('latin1', first + 1, second);
  if (Number.isNaN(atMs) || (stream !== 'stdout' && stream !== 'stderr')) return undefined;
  // the third field is a list of tags separated by colons. Its first tag is `P` for a partial line
  const isPart = raw.toString('latin1', second + 1, third).split(':')[0] === 'P';
  const text = raw.subarray(third + 1);
  return { time, atMs, stream, text: isPart ? text : Buffer.concat([text, Buffer.from('\n')]) };
}
