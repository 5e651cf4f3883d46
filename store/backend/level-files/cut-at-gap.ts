import { open, readFile, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { undefinedIfMissing } from '../../../base/files/is-missing.ts';
import { syncDirectory } from '../../../base/files/sync-directory.ts';
import type { FileFault } from './check-level-files.ts';
import { scanLevelLog } from './log-scan.ts';

/**
 * Truncates LevelDB's write-ahead log at its first gap. A power failure can lose an earlier part of an unsynced log and
 * keep a later one. LevelDB would skip the gap, so the stored applied index could include writes that were lost. After
 * the truncation, the member replays the deleted writes from Raft's log.
 *
 * Call this before you open the database. The call is harmless if another process has the database open, because a log
 * in use has no gap.
 */
export async function cutAtGap(database: string): Promise<FileFault | undefined> {
  const names = (await readdir(database).catch(undefinedIfMissing)) ?? [];
  const logs = names.filter((name) => name.endsWith('.log')).sort((a, b) => parseInt(a, 10) - parseInt(b, 10));
  for (const [i, name] of logs.entries()) {
    const file = join(database, name);
    const { fault, atEnd } = scanLevelLog(await readFile(file));
    const later = logs.slice(i + 1);
    // an incomplete record at the end of the last log is not a gap
    if (fault === undefined || (atEnd && later.length === 0)) continue;
    // delete the newest log first and truncate last, so that a retry after a crash still finds the gap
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
