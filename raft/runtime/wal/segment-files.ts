import { join } from 'node:path';
import type { LogIndex } from '../../core/types.ts';
import { DiskError, withDiskError } from '../disk/disk-error.ts';
import type { Disk, DiskFile } from '../disk/disk.ts';

/**
 * A segment's file name, such as `0000000000000002-0000000000000065.wal`, holds two hex numbers: the segment's sequence
 * number, and the expected index of its first entry.
 */
export interface SegmentName {
  readonly file: string;
  readonly sequence: number;
  readonly firstIndex: LogIndex;
}

export const hex16 = (value: number): string => value.toString(16).padStart(16, '0');

export const segmentFile = (dir: string, sequence: number, firstIndex: LogIndex): string =>
  join(dir, `${hex16(sequence)}-${hex16(firstIndex)}.wal`);

/** Lists segments in order. Deletes unfinished ones, but no other file: the folder may be the user's. */
export async function listSegments(disk: Disk, dir: string): Promise<SegmentName[]> {
  const segments: SegmentName[] = [];
  for (const name of await disk.readdir(dir)) {
    const match = /^([0-9a-f]{16})-([0-9a-f]{16})\.wal(\.tmp)?$/.exec(name);
    if (match === null) continue;
    const file = join(dir, name);
    if (name.endsWith('.tmp')) await disk.unlink(file);
    else segments.push({ file, sequence: parseInt(match[1]!, 16), firstIndex: parseInt(match[2]!, 16) });
  }
  return segments.sort((a, b) => a.sequence - b.sequence);
}

/** Fsyncs `dir`, so that the creation, renaming and deletion of its files survive a crash. */
export const syncDir = (disk: Disk, dir: string): Promise<void> => withDiskError('fsync', dir, () => disk.syncDir(dir));

/** Writes `content` to a temporary file, and renames it to `file` once it is durable. Returns the open file. */
export async function createDurably(
  disk: Disk,
  dir: string,
  file: string,
  content: Buffer,
  fsync: boolean,
): Promise<DiskFile> {
  const temporary = `${file}.tmp`;
  let operation = 'creation';
  try {
    const handle = await disk.open(temporary, 'w');
    try {
      operation = 'write';
      await handle.appendFile(content);
      operation = 'fsync';
      if (fsync) await handle.sync();
      operation = 'rename';
      await disk.rename(temporary, file);
    } catch (error) {
      await handle.close();
      throw error;
    }
    if (fsync) await syncDir(disk, dir);
    return handle;
  } catch (error) {
    throw error instanceof DiskError ? error : new DiskError(operation, file, error);
  }
}
