import { closeSync, openSync, readSync } from 'node:fs';
import { yamlText } from '../text/yaml-text.ts';
import { UserError } from '../user-error.ts';

export const mebibyte = 1024 * 1024;
const partBytes = 64 * 1024;

/**
 * Reads a file that a user has named, and decodes it with `yamlText`. Throws if it exceeds `bytesMax`.
 * It counts the bytes while it reads, because `stat` gives no size for a pipe or device.
 */
export function readText(path: string, bytesMax: number): string {
  const file = openSync(path, 'r');
  try {
    const parts: Buffer[] = [];
    const buffer = Buffer.allocUnsafe(partBytes);
    for (let bytes = 0; bytes <= bytesMax;) {
      const count = readSync(file, buffer);
      if (count === 0) return yamlText(Buffer.concat(parts));
      parts.push(Buffer.from(buffer.subarray(0, count)));
      bytes += count;
    }
    throw new UserError(`${path}: the file has more than ${bytesMax / mebibyte} MiB`);
  } catch (error) {
    // add the path, because Node's read errors do not include it
    throw Object.assign(error as NodeJS.ErrnoException, { path });
  } finally {
    closeSync(file);
  }
}
