import { createReadStream } from 'node:fs';
import { open, readdir } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { pipeline } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { undefinedIfMissing } from '../../../base/files/is-missing.ts';
import { compressed, partsOf, rotatedAtMs } from '../housekeeping/log-rotation.ts';
import { LineSplitter, type LogFile } from './log-file.ts';

/** Returns the full paths of a log's parts (the files that log rotation has left), oldest first. */
async function listParts(path: string): Promise<string[]> {
  const names = (await readdir(dirname(path)).catch(undefinedIfMissing)) ?? [];
  return partsOf(basename(path), names).parts.map((name) => join(dirname(path), name));
}

/** Returns a part's name without `.gz`. The result stays the same when a rotation compresses the part. */
const identityOf = (part: string): string => (part.endsWith(compressed) ? part.slice(0, -compressed.length) : part);

export interface OpenLog {
  readonly file: LogFile;
  /** the parts that were older than `file` when it was opened */
  readonly older: readonly string[];
}

const openTriesMax = 10;

/** Opens the current log file, and lists the rotated parts before it. Rejects if the file does not exist. */
export async function openNewest(path: string): Promise<OpenLog> {
  for (let tries = 1; ; tries++) {
    const before = await listParts(path);
    const file = await open(path, 'r');
    const older = await listParts(path).catch(async (error: unknown) => {
      await file.close();
      throw error;
    });
    // retry if the log was rotated between the two listings, because `older` could then include the open file
    if (tries === openTriesMax || before.map(identityOf).join() === older.map(identityOf).join())
      return { file, older };
    await file.close();
  }
}

/** True if a part starts with another line than `file`. Lines have timestamps, so the first one identifies a file. */
async function isOtherFile(part: string, file: LogFile): Promise<boolean> {
  for await (const [line] of linesOfPart(part)) {
    if (line === undefined) continue;
    const own = Buffer.alloc(line.length);
    await file.read(own, 0, own.length, 0);
    return !own.equals(line);
  }
  return false;
}

/** Returns the parts that are newer than the open file; usually none. The open file must have been rotated already. */
export async function partsAfter(path: string, { file, older }: OpenLog): Promise<string[]> {
  const known = new Set(older.map(identityOf));
  const [first, ...later] = (await listParts(path)).filter((part) => !known.has(identityOf(part)));
  // the first new part is the open file, unless later rotations have removed that
  return first !== undefined && (await isOtherFile(first, file)) ? [first, ...later] : later;
}

/** Yields the lines of a rotated part. A rotation may compress or remove the part at any moment. */
export async function* linesOfPart(part: string): AsyncGenerator<Buffer[], void, void> {
  const splitter = new LineSplitter();
  const read = async function* (path: string): AsyncGenerator<Buffer[], void, void> {
    const bytes = createReadStream(path);
    const stream = path.endsWith(compressed) ? pipeline(bytes, createGunzip(), () => {}) : bytes;
    for await (const chunk of stream) yield splitter.split(chunk as Buffer);
    yield splitter.rest();
  };
  try {
    yield* read(part);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    // it was compressed since we listed it, or removed
    if (!part.endsWith(compressed)) yield* linesOfPart(`${part}${compressed}`);
  }
}

async function countLines(part: string): Promise<number> {
  let count = 0;
  for await (const lines of linesOfPart(part)) count += lines.length;
  return count;
}

/**
 * Returns the rotated parts that contain the last `count` lines of `older`, and how many lines to skip in the first of
 * these parts.
 */
export async function partsOfTail(
  older: readonly string[],
  count: number,
): Promise<{ parts: readonly string[]; skip: number }> {
  let missing = count;
  let first = older.length;
  while (missing > 0 && first > 0) missing -= await countLines(older[--first] ?? '');
  return { parts: older.slice(first), skip: Math.max(0, -missing) };
}

/** Returns the parts that may have lines after `sinceMs`. It adds a second, because their names round the time down. */
export const partsSince = (parts: readonly string[], sinceMs: number): string[] =>
  parts.filter((part) => (rotatedAtMs(part) ?? Infinity) + 1000 >= sinceMs);
