import { lstatSync, truncateSync, unlinkSync } from 'node:fs';

/**
 * Removes the result of an earlier run, which CI would report again if this run ends early.
 * Links and devices, such as /dev/stdout, stay.
 */
export function removeOldResult(file: string): void {
  if (!lstatSync(file, { throwIfNoEntry: false })?.isFile()) return;
  try {
    unlinkSync(file);
  } catch {
    truncateSync(file); // the file may be a mount point, or in a read-only folder
  }
}
