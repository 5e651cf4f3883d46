import { createHash } from 'node:crypto';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** the kernel's maximum length of a unix socket's path (sun_path) without the terminating NUL */
export const socketPathBytesMax = process.platform === 'darwin' ? 103 : 107;

const isShort = (path: string): boolean => Buffer.byteLength(path) <= socketPathBytesMax;

/**
 * Returns `path` if it fits the limit, and otherwise a short, stable path in the temporary folder. A path above the
 * limit would be truncated, and could then collide with the path of another socket.
 */
export function socketPathFor(path: string): string {
  if (isShort(path)) return path;
  const name = `kuorum-${createHash('sha256').update(path).digest('hex').slice(0, 16)}.sock`;
  const inOwnFolder = join(tmpdir(), name);
  return isShort(inOwnFolder) ? inOwnFolder : join('/tmp', name);
}
