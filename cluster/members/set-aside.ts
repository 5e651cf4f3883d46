import { existsSync, readdirSync, rmSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { rfc3339, systemClock } from '../../base/clock.ts';
import { copyFolder, hasContent, moveFolder } from '../../base/files/data-folder.ts';

/** Tells the user about the current step. */
export type ReportProgress = (line: string) => void;

/** Returns an unused path such as `<dir>.<why>-20260102T030405Z`. */
function pathBeside(dir: string, why: string): string {
  const first = `${dir}.${why}-${rfc3339(systemClock.nowMs()).replace(/[-:]/g, '')}`;
  let path = first;
  for (let n = 1; existsSync(path); n++) path = `${first}-${n}`;
  return path;
}

/** Moves a member's data to a new folder, and returns that folder. Returns undefined if there is no data. */
export function setAside(dir: string, why: string): string | undefined {
  if (!hasContent(dir)) return undefined;
  const aside = pathBeside(dir, why);
  moveFolder(dir, aside);
  return aside;
}

/** Backs up a member's data before a recovery changes it, so that a failed recovery loses nothing. */
export function keepCopy(dir: string, say: ReportProgress): void {
  for (const name of readdirSync(dirname(dir))) {
    const isUnfinished = name.startsWith(`${basename(dir)}.before-recover-`) && name.endsWith('.partial');
    if (isUnfinished) rmSync(join(dirname(dir), name), { recursive: true });
  }
  const copy = pathBeside(dir, 'before-recover');
  copyFolder(dir, `${copy}.partial`);
  moveFolder(`${copy}.partial`, copy);
  say(`copied ${dir} to ${copy}`);
}
