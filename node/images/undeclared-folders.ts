/**
 * A layer may have `tmp/x` but no entry for `tmp/`. As in containerd, such a folder keeps the mode and owner that it
 * has in lower layers. But images that share this layer may have different lower layers. So we only save a list of
 * these folders, and the runtime sets their mode and owner in each container's root file system.
 */
import { readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';

const listOf = (files: string): string => join(dirname(files), 'undeclared.json');

/** `files` is the layer's folder. `paths` are relative to it. */
export async function saveUndeclared(files: string, paths: readonly string[]): Promise<void> {
  if (paths.length > 0) await writeFile(listOf(files), JSON.stringify(paths));
}

export async function undeclaredIn(files: string): Promise<ReadonlySet<string>> {
  return new Set(JSON.parse(await readFile(listOf(files), 'utf8').catch(() => '[]')) as string[]);
}
