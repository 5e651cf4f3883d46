import { appendFileSync, closeSync, fstatSync, openSync, readSync, rmSync, statSync, truncateSync } from 'node:fs';
import { copyFile } from 'node:fs/promises';

const sizeOf = (path: string): number => statSync(path, { throwIfNoEntry: false })?.size ?? 0;

function readFrom(path: string, start: number): Buffer {
  const file = openSync(path, 'r');
  try {
    const rest = Buffer.alloc(Math.max(0, fstatSync(file).size - start));
    return rest.subarray(0, readSync(file, rest, 0, rest.length, start));
  } finally {
    closeSync(file);
  }
}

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
    appendFileSync(older, readFrom(path, sizeOf(older)));
  } catch (error) {
    rmSync(older, { force: true }); // the disk is probably full, so do not keep a partial copy
    throw error;
  }
  truncateSync(path);
}
