import { stat } from 'node:fs/promises';
import { sleep, type Clock } from '../../../base/clock.ts';
import { undefinedIfMissing } from '../../../base/files/is-missing.ts';
import { LineReader, tailStart, type LogFile } from './log-file.ts';
import { parseLogLine } from './log-line.ts';
import type { LogOptions } from './log-options.ts';
import { linesOfPart, openNewest, partsAfter, partsOfTail, partsSince, type OpenLog } from './log-parts.ts';

const pollMs = 100;
const newline = 0x0a;

export interface LogSource {
  readonly path: string;
  /** opens the log; by default the file `path` */
  readonly open?: () => Promise<LogFile>;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** returns true while the container runs. With `follow`, it is called each time the reader hits EOF */
  isRunning(): Promise<boolean>;
}

/**
 * How many bytes and lines the client may still get, and whether the next entry starts a new line. An entry can
 * continue a line, because runtimes split long lines into several entries.
 */
interface Progress {
  bytes: number;
  lines: number;
  isNewLine: boolean;
}

/** Kubernetes prints timestamps with a fixed width, whatever the runtime wrote. */
const withNineDigits = (time: string): string =>
  time.replace(/(?<=T\d\d:\d\d:\d\d)(?:\.(\d+))?/, (_, digits: string = '') => `.${digits.padEnd(9, '0')}`);

/** Formats lines for the client until the request's byte or line limit is reached. */
function* shown(lines: readonly Buffer[], options: LogOptions, left: Progress): Generator<Buffer> {
  for (const raw of lines) {
    if (left.lines <= 0 || left.bytes <= 0) return;
    const line = parseLogLine(raw);
    if (line === undefined) continue;
    left.lines--;
    const beginsLine = left.isNewLine;
    left.isNewLine = line.text.at(-1) === newline;
    if (options.sinceMs !== undefined && line.atMs < options.sinceMs) continue;
    const text =
      options.timestamps && beginsLine
        ? Buffer.concat([Buffer.from(`${withNineDigits(line.time)} `), line.text])
        : line.text;
    const cut = text.length > left.bytes ? text.subarray(0, left.bytes) : text;
    left.bytes -= cut.length;
    yield cut;
  }
}

const openLog = async ({ path, open }: LogSource): Promise<OpenLog> => {
  if (open !== undefined) return { file: await open(), older: [] };
  return openNewest(path).catch((error: NodeJS.ErrnoException) => {
    const why = error.code === 'ENOENT' ? 'no such file or directory' : error.message;
    throw new Error(`failed to try resolving symlinks in path ${JSON.stringify(path)}: lstat ${path}: ${why}`);
  });
};

/** Yields the requested lines from the rotated files. */
async function* olderLines(
  { older }: OpenLog,
  { tailLines, sinceMs }: LogOptions,
  linesInNewest: number,
): AsyncGenerator<Buffer[], void, void> {
  const recent = sinceMs === undefined ? older : partsSince(older, sinceMs);
  const tail = tailLines === undefined ? undefined : await partsOfTail(recent, tailLines - linesInNewest);
  const parts = tail?.parts ?? recent;
  let skip = tail?.skip ?? 0;
  for (const part of parts) {
    for await (const lines of linesOfPart(part)) {
      if (part === parts[0] && skip > 0) {
        yield lines.slice(skip);
        skip -= lines.length;
      } else yield lines;
    }
  }
}

/**
 * Yields the lines of one file, and returns true if a rotation has replaced the file.
 * With `follow`, it waits for more lines until the container has ended or the file was replaced.
 */
async function* linesOfFile(
  source: LogSource,
  file: LogFile,
  start: number,
  follow: boolean,
): AsyncGenerator<Buffer[], boolean, void> {
  const reader = new LineReader(file, start);
  let wasRunning = follow;
  let wasReplaced = false;
  while (!source.signal.aborted) {
    const lines = await reader.next();
    if (lines !== undefined) {
      yield lines;
      continue;
    }
    if (!wasRunning || wasReplaced) break;
    // After the container has ended or the file was replaced, read once more, because the runtime may still write its
    // last lines.
    wasReplaced = source.open === undefined && (await isReplaced(source.path, file));
    if (!wasReplaced) wasRunning = await source.isRunning();
    await sleep(pollMs, source.clock, source.signal).catch(() => {});
  }
  yield reader.rest();
  return wasReplaced;
}

/** Yields a log's lines, including those in rotated files. If the log rotates meanwhile, reads the new file too. */
async function* linesOf(source: LogSource, options: LogOptions): AsyncGenerator<Buffer[], void, void> {
  const { tailLines, follow } = options;
  let log = await openLog(source);
  try {
    const start = tailLines === undefined ? { position: 0, lines: 0 } : await tailStart(log.file, tailLines);
    yield* olderLines(log, options, start.lines);
    let wasReplaced = yield* linesOfFile(source, log.file, start.position, follow);
    while (wasReplaced && !source.signal.aborted) {
      const missed = await partsAfter(source.path, log);
      const next = await openNewest(source.path).catch(undefinedIfMissing);
      if (next === undefined) return; // the pod was deleted
      await log.file.close();
      log = next;
      for (const part of missed) yield* linesOfPart(part);
      wasReplaced = yield* linesOfFile(source, log.file, 0, follow);
    }
  } finally {
    await log.file.close();
  }
}

/**
 * Reads a container's log like Kubernetes' kubelet, but includes rotated files.
 * Rejects if there is no such log.
 */
export async function* readLog(source: LogSource, options: LogOptions): AsyncGenerator<Buffer> {
  const isLimited = options.tailLines !== undefined && !options.follow;
  const left: Progress = {
    bytes: options.limitBytes ?? Infinity,
    lines: isLimited ? (options.tailLines ?? 0) : Infinity,
    isNewLine: true,
  };
  for await (const lines of linesOf(source, options)) {
    if (source.signal.aborted) return;
    // join the lines for speed: each yielded buffer becomes an HTTP chunk, which the API server forwards separately
    const text = Buffer.concat([...shown(lines, options, left)]);
    if (text.length > 0) yield text;
    if (left.bytes <= 0 || left.lines <= 0) return;
  }
}

/**
 * True if `path` now refers to a different file. False while `path` is missing, because the runtime then still
 * writes into the old file.
 */
const isReplaced = async (path: string, file: LogFile): Promise<boolean> => {
  const [now, opened] = await Promise.all([stat(path).catch(() => undefined), file.stat()]);
  return now !== undefined && now.ino !== opened.ino;
};
