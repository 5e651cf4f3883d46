import { appendFileSync, rmSync, statSync, truncateSync } from 'node:fs';
import { copyFile } from 'node:fs/promises';
import { readPart } from '../../base/files/read-part.ts';

const sizeOf = (path: string): number => statSync(path, { throwIfNoEntry: false })?.size ?? 0;

/**
 * Copies a log longer than `bytesMax` to `<path>.1`, and truncates the original. A rename would not work: the log is
 * the process's stderr, so its output, including Node.js's fatal errors, would keep going to the renamed file.
 */
export async function setLogAside(path: string, bytesMax: number): Promise<void> {
  if (sizeOf(path) <= bytesMax) return;
  const older = `${path}.1`;
  try {
    await copyFile(path, older);
    // add lines that were written during the copy
    const copied = sizeOf(older);
    appendFileSync(older, readPart(path, copied, Math.max(0, sizeOf(path) - copied)));
  } catch (error) {
    rmSync(older, { force: true }); // the disk is probably full, so do not keep a partial copy
    throw error;
  }
  truncateSync(path);
}
