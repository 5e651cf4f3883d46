import { randomBytes } from 'node:crypto';
import { type FileHandle, open, rename, rm, stat, utimes } from 'node:fs/promises';
import { machineTimeMs, sleep, systemClock } from '../../base/clock.ts';

const renewMs = 2000;
/** A lease expires this long after its last renewal, for example because its owner was killed. */
const staleMs = 15_000;
const retryMs = 50;

/**
 * Returns the time since the owner last touched its lease file. It uses the absolute difference, so that a lease still
 * expires if the clock was set back and the mtime lies in the future.
 */
export const untouchedMs = (mtimeMs: number): number => Math.abs(machineTimeMs(systemClock) - mtimeMs);

/** True if a running process holds the lease. */
export async function isHeld(path: string): Promise<boolean> {
  const lease = await stat(path).catch(() => undefined);
  return lease !== undefined && untouchedMs(lease.mtimeMs) < staleMs;
}

/** Tries to create the lease file. It stays empty, so that users can remove images even when the disk is full. */
async function take(path: string): Promise<FileHandle | undefined> {
  try {
    return await open(path, 'wx');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
  }
  const lease = await stat(path).catch(() => undefined);
  if (lease === undefined || untouchedMs(lease.mtimeMs) < staleMs) return undefined;
  // if several processes notice a stale lease, only one can rename it
  const aside = `${path}.${randomBytes(8).toString('hex')}`;
  await rename(path, aside).catch(() => {});
  await rm(aside, { force: true });
  return undefined;
}

/**
 * Runs `work` while no other process holds the same lease file. Processes in different pid and network namespaces share
 * the image store, so they cannot check each other's pids. Instead, the owner keeps updating the file's mtime to show
 * that it is alive. An owner that stalls until its lease expires may overlap with the next; `work` must allow that.
 */
export async function withLease<T>(path: string, work: () => Promise<T>): Promise<T> {
  let file: FileHandle | undefined;
  while ((file = await take(path)) === undefined) await sleep(retryMs);
  const stop = systemClock.every(renewMs, () => {
    const now = machineTimeMs(systemClock) / 1000;
    utimes(path, now, now).catch(() => {});
  });
  try {
    return await work();
  } finally {
    stop();
    const [own, current] = await Promise.all([file.stat(), stat(path).catch(() => undefined)]);
    await file.close();
    if (own.ino === current?.ino) await rm(path, { force: true });
  }
}
