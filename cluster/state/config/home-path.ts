import { homedir } from 'node:os';
import { join, resolve } from 'node:path';

/**
 * Returns an absolute path, and expands a leading `~` to the user's home folder. This is needed because shells do not
 * expand the `~` in `--flag=~/x`.
 */
export function homePath(path: string, base = '.'): string {
  const match = /^~(?:[/\\](.*))?$/.exec(path);
  return match === null ? resolve(base, path) : join(process.env['HOME'] || homedir(), match[1] ?? '');
}
