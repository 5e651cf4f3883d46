import type { StatsFs } from 'node:fs';
import { lstat, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { unlessAborted } from '../../../base/abort.ts';
import { readNamesOrEmpty } from '../../../base/system/read-or-empty.ts';
import { timeoutSignal } from '../../../base/time/timeout.ts';
import type { FsStats } from './summary-types.ts';

export interface FolderUsage {
  readonly bytes: number;
  readonly files: number;
}

const bytesPerBlock = 512;
const statfsTimeoutMs = 2000;
// Callers share the read of a path that is in flight. On a hung mount, each read blocks one of libuv's few threads.
const walks = new Map<string, Promise<FolderUsage>>();
const statfsCalls = new Map<string, Promise<StatsFs | undefined>>();
const nothing: FolderUsage = { bytes: 0, files: 0 };
const sum = (all: readonly FolderUsage[]): FolderUsage =>
  all.reduce(({ bytes, files }, each) => ({ bytes: bytes + each.bytes, files: files + each.files }), nothing);

async function usageOn(path: string, device: number | undefined, seen: Set<number>): Promise<FolderUsage> {
  const found = await lstat(path).catch(() => undefined); // the file may be deleted during the count
  if (found === undefined || (device !== undefined && found.dev !== device)) return nothing;
  if (found.nlink > 1 && !found.isDirectory()) {
    if (seen.has(found.ino)) return nothing;
    seen.add(found.ino);
  }
  let total: FolderUsage = { bytes: found.blocks * bytesPerBlock, files: 1 };
  if (!found.isDirectory()) return total;
  for (const name of await readNamesOrEmpty(path)) {
    total = sum([total, await usageOn(join(path, name), found.dev, seen)]);
  }
  return total;
}

/** Returns the size of a folder on its disk, like `du -x`, or zero if it does not exist. */
export function folderUsage(path: string): Promise<FolderUsage> {
  return walks.getOrInsertComputed(path, () => usageOn(path, undefined, new Set()).finally(() => walks.delete(path)));
}

/** Returns the space and inode usage of a path's file system. Undefined if it fails or does not answer in time. */
export async function fileSystemOf(path: string, time: string): Promise<FsStats | undefined> {
  if (!statfsCalls.has(path)) {
    const call = statfs(path).finally(() => statfsCalls.delete(path));
    statfsCalls.set(
      path,
      unlessAborted(call, timeoutSignal(statfsTimeoutMs)).catch(() => undefined),
    );
  }
  const found = await statfsCalls.get(path);
  if (found === undefined) return undefined;
  const { bsize, blocks, bavail, bfree, files, ffree } = found;
  return {
    time,
    availableBytes: bavail * bsize,
    capacityBytes: blocks * bsize,
    usedBytes: (blocks - bfree) * bsize,
    inodesFree: ffree,
    inodes: files,
    inodesUsed: files - ffree,
  };
}
