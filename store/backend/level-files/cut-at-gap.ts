import { open, readFile, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { syncDirectory } from '../../../base/files/sync-directory.ts';
import { scanLevelLog } from './log-scan.ts';

export interface Gap {
  readonly file: string;
  readonly offset: number;
  readonly what: string;
}

/**
 * In a power failure, a machine can keep a later part of an unsynced log and lose an earlier one. LevelDB skips such
 * a gap and reads on. Then our index of applied entries could be newer than the
 * data. So we delete everything after a gap, and the member replays the deleted writes from Raft's log.
 *
 * Call it before you open the database. If another process has the database open, there is no gap, and nothing
 * changes.
 */
export async function cutAtGap(database: string): Promise<Gap | undefined> {
  const names = await readdir(database).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return [];
    throw error;
  });
  const logs = names.filter((name) => name.endsWith('.log')).sort((a, b) => parseInt(a, 10) - parseInt(b, 10));
  for (const [i, name] of logs.entries()) {
    const file = join(database, name);
    const { fault, atEnd } = scanLevelLog(await readFile(file));
    const later = logs.slice(i + 1);
    // a log that ends within a record is valid up to that point
    if (fault === undefined || (atEnd && later.length === 0)) continue;
    // delete from the end, so that the gap stays visible if this is interrupted
    for (const next of later.toReversed()) await rm(join(database, next));
    await syncDirectory(database);
    const handle = await open(file, 'r+');
    try {
      await handle.truncate(fault.offset);
      await handle.sync();
    } finally {
      await handle.close();
    }
    return { file, ...fault };
  }
  return undefined;
}
