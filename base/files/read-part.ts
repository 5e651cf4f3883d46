import { closeSync, openSync, readSync } from 'node:fs';

/** Reads `length` bytes from `offset` on, or fewer if the file ends earlier. */
export function readPart(path: string, offset: number, length: number): Buffer {
  const file = openSync(path, 'r');
  try {
    const bytes = Buffer.alloc(length);
    return bytes.subarray(0, readSync(file, bytes, 0, length, offset));
  } finally {
    closeSync(file);
  }
}
