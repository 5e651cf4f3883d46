import { chmod, lstat, realpath } from 'node:fs/promises';
import { join, normalize } from 'node:path';
import type { VolumeMount } from '../../../api/types/core-v1.ts';
import { makeFolder } from '../../../base/files/make-folder.ts';
import { expand } from '../sources/environment.ts';
import { MissingSourceError } from '../sources/missing-source.ts';
import { writableAdvice } from './host-path.ts';

function expandAll(text: string, environment: ReadonlyMap<string, string>): string {
  for (const [, name] of text.matchAll(/\$\$|\$\(([^)]*)\)/g)) {
    if (name !== undefined && !environment.get(name)) {
      throw new MissingSourceError(`volume: subPathExpr ${text}: missing value for ${JSON.stringify(name)}`);
    }
  }
  return expand(text, environment);
}

/** Returns the expanded subPath of a mount, or '' for the whole volume. Throws if the path escapes the volume. */
export function subPathOf(mount: VolumeMount, environment: ReadonlyMap<string, string>): string {
  const subPath = mount.subPathExpr ? expandAll(mount.subPathExpr, environment) : (mount.subPath ?? '');
  if (subPath.startsWith('/') || normalize(subPath).split('/').includes('..')) {
    throw new MissingSourceError(`invalid subPath: must not be absolute or contain '..': ${subPath}`);
  }
  return subPath;
}

/**
 * Returns the host path of a subPath. Creates missing folders with the volume's file mode, so that its users can write
 * to them. Throws if a symlink, which an earlier container may have created, leads out of the volume.
 */
export async function placeSubPath(volume: string, subPath: string): Promise<string> {
  const root = await realpath(volume);
  const { mode } = await lstat(root);
  let path = root;
  for (const name of normalize(subPath).split('/')) {
    if (name === '' || name === '.') continue;
    const next = join(path, name);
    if ((await lstat(next).catch(() => undefined)) === undefined) {
      await makeFolder(next).catch((error: NodeJS.ErrnoException) => {
        if (error.code !== 'EROFS') throw error;
        throw new MissingSourceError(
          `cannot create the subPath ${subPath}, because ${root} is read-only for this node: ${writableAdvice}`,
        );
      });
      await chmod(next, mode & 0o7777);
    }
    path = await realpath(next);
    if (path !== root && !path.startsWith(join(root, '/'))) {
      throw new MissingSourceError(`volume: subPath ${subPath} leads out of the volume`);
    }
  }
  return path;
}
