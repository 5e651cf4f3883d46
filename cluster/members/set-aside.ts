import { constants, cpSync, existsSync, readdirSync, renameSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { rfc3339, systemClock } from '../../base/clock.ts';
import { syncToDisk } from '../../base/files/write-whole.ts';

/** Tells the user about the current step. */
export type ReportProgress = (line: string) => void;

/** Returns a free path such as `<dir>.<why>-20260102T030405Z`. */
function pathBeside(dir: string, why: string): string {
  const first = `${dir}.${why}-${rfc3339(systemClock.nowMs()).replace(/[-:]/g, '')}`;
  let path = first;
  for (let n = 1; existsSync(path); n++) path = `${first}-${n}`;
  return path;
}

/** Renames a folder, and returns the new path. */
export function setAside(dir: string, why: string): string | undefined {
  if (!existsSync(dir)) return undefined;
  const aside = pathBeside(dir, why);
  renameSync(dir, aside);
  syncToDisk(dirname(dir));
  return aside;
}

/** Copies a member's data before a recovery changes it, so that no failure can lose it. */
export function keepCopy(dir: string, say: ReportProgress): void {
  const copy = pathBeside(dir, 'before-recover');
  // the log may be a link to another folder: see --wal-dir
  const how = { recursive: true, dereference: true, preserveTimestamps: true, mode: constants.COPYFILE_FICLONE };
  // without a filter, Node.js 22.17 and later copy links inside the folder as links: nodejs/node 59168
  cpSync(dir, copy, { ...how, filter: () => true });
  for (const name of readdirSync(copy, { recursive: true, encoding: 'utf8' })) syncToDisk(join(copy, name));
  [copy, dirname(copy)].forEach(syncToDisk);
  say(`copied ${dir} to ${copy}`);
}
