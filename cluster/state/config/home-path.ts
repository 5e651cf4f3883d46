import { homedir } from 'node:os';
import { join, resolve } from 'node:path';

/**
 * Returns an absolute path. `~` and `~/x` refer to the user's home folder. Shells expand `~` only at the start of a
 * word, so not in `--flag=~/x`.
 */
export function homePath(path: string, base = '.'): string {
  const match = /^~(?:[/\\](.*))?$/.exec(path);
  return match === null ? resolve(base, path) : join(process.env['HOME'] || homedir(), match[1] ?? '');
}
