import { constants } from 'node:fs';
import { open } from 'node:fs/promises';
import { pathInRoot } from '../../runtime/bundle/path-in-root.ts';

const fileBytesMax = 1024 * 1024;

/**
 * Returns the first value of `key` in lines such as `KEY='value'`, or ''. A value may span lines.
 * Throws if it meets an invalid line before it finds `key`.
 */
export function valueInEnvFile(text: string, key: string): string {
  const lines = text.replaceAll('\r\n', '\n');
  const entry = /[ \t]*(?:#.*|([^=\s](?:[^=\n]*[^=\s])?)=(?:[ \t].*|'([^']*)'[ \t]*(?:#.*)?))?(?:\n|$)/y;
  while (entry.lastIndex < lines.length) {
    const at = entry.lastIndex;
    const found = entry.exec(lines);
    if (found === null) {
      const line = lines.slice(0, at).split('\n').length;
      throw new Error(`invalid environment variable format at line ${line}: write NAME='value'`);
    }
    if (found[1] === key) return found[2] ?? '';
  }
  return '';
}

/**
 * Reads a file that a container wrote to a volume. Symlinks cannot escape the volume, and a FIFO cannot hang the call.
 */
export async function readEnvFile(volume: string, path: string): Promise<string> {
  const { O_RDONLY, O_NOFOLLOW, O_NONBLOCK } = constants;
  const file = await open(await pathInRoot(volume, path), O_RDONLY | O_NOFOLLOW | O_NONBLOCK);
  try {
    const found = await file.stat();
    if (!found.isFile() || found.size > fileBytesMax) throw new Error(`${path} is not a file of at most 1 MiB`);
    return await file.readFile('utf8');
  } finally {
    await file.close();
  }
}
