import { readFile, readlink } from 'node:fs/promises';
import { join } from 'node:path';
import { undefinedIfMissing } from '../../../base/files/is-missing.ts';

const linksMax = 40;

/** Resolves `path` as if chrooted to `root`, so that no symlink in an image escapes the root. */
export async function pathInRoot(root: string, path: string): Promise<string> {
  const ahead = path.split('/');
  let inside: string[] = [];
  let links = 0;
  while (ahead.length > 0) {
    const part = ahead.shift() as string;
    if (part === '' || part === '.') continue;
    if (part === '..') {
      inside.pop();
      continue;
    }
    const target = await readlink(join(root, ...inside, part)).catch(() => undefined);
    if (target === undefined) {
      inside.push(part);
      continue;
    }
    if (++links > linksMax) throw new Error(`too many symbolic links in ${path}`);
    if (target.startsWith('/')) inside = [];
    ahead.unshift(...target.split('/'));
  }
  return join(root, ...inside);
}

/** Returns '' if the image has no such file. */
export async function textInRoot(root: string, path: string): Promise<string> {
  return (await readFile(await pathInRoot(root, path), 'utf8').catch(undefinedIfMissing)) ?? '';
}
