import { createHash } from 'node:crypto';
import { readFileSync, statSync, type Stats } from 'node:fs';
import { constants, gunzipSync } from 'node:zlib';
import { readPart } from '../../../base/files/read-part.ts';
import { compressed } from '../../../node/kubelet/housekeeping/log-rotation.ts';
import { partsSince } from '../../../node/kubelet/server/log-parts.ts';
import type { Read, RecordReader } from './read-records.ts';

/** How far a log was read. */
export interface Position {
  /** the file's inode, which identifies it even after a rotation has renamed it */
  readonly file: number;
  /** a hash of the file's first line, because a truncated file keeps its inode, and a compressed one does not */
  readonly head?: string | undefined;
  readonly offset: number;
  /** the wall-clock time of the last read */
  readonly atMs: number;
}

/** A log that is appended to and rotated. */
export interface GrowingLog {
  readonly path: string;
  /** returns the paths of the rotated files, the oldest first */
  readonly older: () => readonly string[];
}

export interface Chunk {
  readonly bytes: Buffer;
  /** true if the chunk ends a rotated file, so its last line is complete even without a line break */
  readonly isEnd: boolean;
  /** true if the file has not changed for `quietMs` */
  readonly isQuiet: boolean;
  readonly from: Position;
  /** true if lines between the last position and this chunk were deleted unread */
  readonly hasGap: boolean;
}

const chunkBytesMax = 256 * 1024;
const headBytesMax = 256;
const compressedHeadBytesMax = 2048;
/** How long to wait for the rest of a record. A container may exit without a final line break. */
const quietMs = 10_000;

const find = (path: string): Stats | undefined => statSync(path, { throwIfNoEntry: false });

/** Decompresses a gzip file, or only its first bytes. A file that a power failure has damaged counts as empty. */
function unpacked(bytes: Buffer): Buffer {
  try {
    return gunzipSync(bytes, { finishFlush: constants.Z_SYNC_FLUSH });
  } catch {
    return Buffer.alloc(0);
  }
}

const readAt = (path: string, offset: number): Buffer =>
  path.endsWith(compressed)
    ? unpacked(readFileSync(path)).subarray(offset, offset + chunkBytesMax)
    : readPart(path, offset, chunkBytesMax);

function headOf(path: string): string | undefined {
  if (find(path) === undefined) return undefined;
  const start = path.endsWith(compressed)
    ? unpacked(readPart(path, 0, compressedHeadBytesMax))
    : readPart(path, 0, headBytesMax);
  const [line = ''] = start.toString('latin1', 0, headBytesMax).split('\n');
  return createHash('sha1').update(line).digest('base64');
}

interface Place {
  readonly path: string;
  readonly offset: number;
  readonly hasGap?: boolean;
}

/**
 * Returns where reading continues. Since the last read, rotations may have renamed and then compressed a container's
 * log file. A component's log is rotated differently: it is copied and then truncated.
 */
function placeOf(parts: readonly string[], { file, head, offset, atMs }: Position): Place {
  const startsAlike = (each: string): boolean => offset === 0 || head === undefined || head === (headOf(each) ?? head);
  const fits = (each: string): boolean => {
    const found = find(each);
    return found?.ino === file && (found.size >= offset || each.endsWith(compressed)) && startsAlike(each);
  };
  const isCompressedCopy = (each: string): boolean =>
    head !== undefined && each.endsWith(compressed) && headOf(each) === head;
  const same = parts.find(fits) ?? parts.findLast(isCompressedCopy);
  if (same !== undefined) return { path: same, offset };
  const successor = partsSince(parts.slice(0, -1), atMs)[0];
  if (successor !== undefined && startsAlike(successor)) return { path: successor, offset };
  // rotations delete the oldest file first, so all remaining files are unread
  return { path: parts[0] ?? '', offset: 0, hasGap: true };
}

/** Reads from `position`, which defaults to the start of the oldest file. Returns undefined if nothing is new. */
export function readNextChunk(log: GrowingLog, position: Position | undefined, nowMs: number): Chunk | undefined {
  const newest = find(log.path);
  if (position !== undefined && newest?.ino === position.file && newest.size === position.offset) return undefined;
  const parts = [...log.older(), log.path];
  const place = position === undefined ? { path: parts[0] ?? log.path, offset: 0 } : placeOf(parts, position);
  const later = parts.slice(parts.indexOf(place.path) + 1).map((path) => ({ path, offset: 0 }));
  for (const { path, offset, hasGap = false } of [place, ...later] as readonly Place[]) {
    const found = find(path);
    if (found === undefined) continue;
    const bytes = readAt(path, offset);
    if (bytes.length === 0) continue;
    const isEnd = path !== log.path && bytes.length < chunkBytesMax;
    const isQuiet = nowMs - found.mtimeMs >= quietMs;
    return { bytes, isEnd, isQuiet, from: { file: found.ino, head: headOf(path), offset, atMs: nowMs }, hasGap };
  }
  return undefined;
}

/** True if a chunk has the maximum size, so more data may follow it. */
export const isFull = ({ bytes }: Chunk): boolean => bytes.length === chunkBytesMax;

/** Reads the complete records of a chunk. Reads an incomplete one only if it fills the chunk or the log is quiet. */
export function recordsIn(chunk: Chunk, read: RecordReader): Read {
  const { bytes, isEnd, isQuiet } = chunk;
  const complete = read(bytes, isEnd);
  if (complete.bytes > 0 || !(isQuiet || isFull(chunk))) return complete;
  // a long container record spans many lines of the file, so split it at a line boundary
  return read(bytes.subarray(0, bytes.lastIndexOf('\n') + 1 || bytes.length), true);
}
