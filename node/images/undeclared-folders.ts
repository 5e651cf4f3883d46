/**
 * A layer may have `tmp/x` but no entry for `tmp/`. As in containerd, such a folder keeps the mode and owner that it
 * has in lower layers. But images that share this layer may have different lower layers. So we only save a list of
 * these folders, and the runtime sets their mode and owner in each container's root file system.
 */
import { readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { undefinedIfMissing } from '../../base/files/is-missing.ts';
import { ImageError } from './image-error.ts';

export const undeclaredFileOf = (files: string): string => join(dirname(files), 'undeclared.json');

/** `files` is the layer's folder. `paths` are relative to it. */
export async function saveUndeclared(files: string, paths: readonly string[]): Promise<void> {
  if (paths.length > 0) await writeFile(undeclaredFileOf(files), JSON.stringify(paths));
}

/** Throws if the list is damaged or cannot be read. */
export async function undeclaredIn(files: string): Promise<ReadonlySet<string>> {
  const file = undeclaredFileOf(files);
  const text = (await readFile(file, 'utf8').catch(undefinedIfMissing)) ?? '[]';
  try {
    return new Set(JSON.parse(text) as string[]);
  } catch (error) {
    throw new ImageError('invalid', `${file} is damaged. Load or pull the image again`, { cause: error });
  }
}
