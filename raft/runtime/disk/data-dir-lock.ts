import { makeFolder } from '../../../base/files/make-folder.ts';
import { randomBytes } from 'node:crypto';
import { readdir, unlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { sleep } from '../../../base/clock.ts';
import { systemRandom } from '../../../base/random.ts';
import { processExists } from '../../../base/system/process-exists.ts';
import { procStat } from '../../../base/system/process-table.ts';
import { DiskError } from './disk-error.ts';

/** Another process, or another Raft member in this process, uses the data directory. */
export class DataDirLockedError extends Error {
  override name = 'DataDirLockedError';
  readonly pid: number;
  constructor(dir: string, pid: number) {
    super(
      `data directory ${dir} is in use by process ${pid}${pid === process.pid ? ' (this one)' : ''}. ` +
        'Stop that process, or name another data directory: two members must never share one. ' +
        'If this directory is only a copy of the one in use, delete the `lock.*` files in the copy',
    );
    this.pid = pid;
  }
}

export interface DataDirLock {
  release(): Promise<void>;
}

/** `lock.<pid>.<start time of the process>.<nonce>` */
interface Claim {
  readonly name: string;
  readonly pid: number;
  readonly startTime: string;
  readonly nonce: string;
}

/**
 * Processes that start at the same moment may see each other's lock files ("claims") and all give up, so each retries
 * after a random delay.
 */
const attemptsMax = 8;
const backoffMsMax = 60;
/** the nonces of this process's claims; any other claim with our pid is from an earlier process with the same pid */
const ownNonces = new Set<string>();

/**
 * Writes a claim file into the directory, and holds the lock if no other running process has a claim. File names are
 * never reused, so any process may remove a dead process's claim without a race:
 *
 *     A: claims, lists, sees only itself: holds        B: claims, lists, sees A: removes its own claim, gives up
 *
 * Two processes cannot both hold the lock: each lists the directory after writing its claim, so the later one
 * sees the earlier claim. This works only within one PID namespace, because a process in another one looks dead. In
 * that case only LevelDB's own lock protects a store.
 */
export async function lockDataDir(dir: string): Promise<DataDirLock> {
  try {
    await makeFolder(dir, 0o700);
    for (let attempt = 1; ; attempt++) {
      const mine = await claim(dir);
      const other = await livingRival(dir, mine);
      if (other === undefined) return { release: () => release(dir, mine) };
      await withdraw(dir, mine);
      if (attempt === attemptsMax) throw new DataDirLockedError(dir, other.pid);
      await sleep(1 + systemRandom.below(backoffMsMax));
    }
  } catch (error) {
    throw error instanceof DataDirLockedError ? error : new DiskError('locking', dir, error);
  }
}

/** Runs `read` under the lock. A read-only or full directory is read without it. Throws if the directory is in use. */
export async function readLocked<T>(dir: string, read: () => Promise<T>): Promise<T> {
  const lock = await lockDataDir(dir).catch(async (error: unknown) => {
    if (error instanceof DataDirLockedError) throw error;
    const holder = await livingRival(dir).catch(() => undefined); // `read` reports an unreadable directory
    if (holder !== undefined) throw new DataDirLockedError(dir, holder.pid);
    return undefined;
  });
  try {
    return await read();
  } finally {
    await lock?.release();
  }
}

async function claim(dir: string): Promise<Claim> {
  const nonce = randomBytes(8).toString('hex');
  const startTime = procStat(process.pid)?.started ?? '0';
  const name = `lock.${process.pid}.${startTime}.${nonce}`;
  const mine = { name, pid: process.pid, startTime, nonce };
  ownNonces.add(nonce);
  try {
    await writeFile(join(dir, name), `process ${process.pid} uses this directory\n`, { flag: 'wx' });
  } catch (error) {
    await withdraw(dir, mine); // on a full disk, the write may leave an empty file
    throw error;
  }
  return mine;
}

async function withdraw(dir: string, mine: Claim): Promise<void> {
  await unlink(join(dir, mine.name)).catch(() => {});
  ownNonces.delete(mine.nonce);
}

/** Releases the lock. Also removes the claims of dead processes, so that no stale file is left in the directory. */
async function release(dir: string, mine: Claim): Promise<void> {
  await withdraw(dir, mine);
  await livingRival(dir, mine).catch(() => {}); // the folder may be gone
}

/** Returns the claim of another running process, and removes the claims of dead ones. */
async function livingRival(dir: string, mine?: Claim): Promise<Claim | undefined> {
  let rival: Claim | undefined;
  for (const name of await readdir(dir)) {
    const match = /^lock\.(\d+)\.(\d+)\.([0-9a-f]{16})$/.exec(name);
    if (match === null || name === mine?.name) continue;
    const other = { name, pid: Number(match[1]), startTime: match[2]!, nonce: match[3]! };
    if (isAlive(other)) rival ??= other;
    else await unlink(join(dir, name)).catch(() => {});
  }
  return rival;
}

function isAlive({ pid, startTime, nonce }: Claim): boolean {
  if (pid === process.pid) return ownNonces.has(nonce);
  if (!processExists(pid)) return false;
  const stat = procStat(pid);
  if (stat === undefined) return true;
  // A zombie counts as dead: it has exited, and its parent has not reaped it yet.
  return stat.state !== 'Z' && stat.state !== 'X' && (startTime === '0' || startTime === stat.started);
}
