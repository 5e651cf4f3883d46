import { existsSync, renameSync } from 'node:fs';
import { dirname } from 'node:path';
import { rfc3339, systemClock } from '../../base/clock.ts';
import { syncToDisk } from '../../base/files/write-whole.ts';

/** Tells the user about the current step. */
export type Say = (line: string) => void;

/** Renames a folder to `<dir>.<why>-20260102T030405Z`, and returns the new path. */
export function setAside(dir: string, why: string): string | undefined {
  if (!existsSync(dir)) return undefined;
  const stamp = rfc3339(systemClock.nowMs()).replace(/[-:]/g, '');
  for (let n = 0; ; n++) {
    const aside = `${dir}.${why}-${stamp}${n === 0 ? '' : `-${n}`}`;
    if (existsSync(aside)) continue;
    renameSync(dir, aside);
    syncToDisk(dirname(dir));
    return aside;
  }
}
