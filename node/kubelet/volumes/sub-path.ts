import { chmod, lstat, mkdir, open, readlink, realpath } from 'node:fs/promises';
import { join, normalize } from 'node:path';
import type { VolumeMount } from '../../../api/types/core-v1.ts';
import { hasProc } from '../../../base/system/process-table.ts';
import { expand } from '../sources/environment.ts';
import { MissingSourceError } from '../sources/missing-source.ts';
import { writableAdvice } from './host-path.ts';
import type { Held } from './sub-path-pins.ts';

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

/** Linux's O_PATH, which opens any kind of file without reading it. */
const pathOnly = 0o10000000;

/** Opens a path until `opened` is disposed of. */
async function hold(path: string, opened: AsyncDisposableStack): Promise<Held> {
  if (!hasProc) return { real: await realpath(path), fixed: path };
  const { fd } = opened.use(await open(path, pathOnly));
  const fixed = `${await realpath('/proc/self')}/fd/${fd}`;
  return { real: await readlink(fixed), fixed };
}

/**
 * Returns the host path of a subPath, or its pin. Creates missing folders with the volume's file mode, so that its
 * users can write to them. Throws if a symlink, which a container may have created, leads out of the volume.
 */
export async function placeSubPath(
  volume: string,
  subPath: string,
  pin?: (held: Held) => Promise<string>,
): Promise<string> {
  await using opened = new AsyncDisposableStack();
  let held = await hold(volume, opened);
  const root = held.real;
  const { mode } = await lstat(root);
  for (const name of normalize(subPath).split('/')) {
    if (name === '' || name === '.') continue;
    const next = join(held.fixed, name);
    const isNew = (await lstat(next).catch(() => undefined)) === undefined;
    if (isNew) {
      await mkdir(next).catch(({ code }: NodeJS.ErrnoException) => {
        if (code === 'EEXIST') return;
        const why = code === 'EROFS' ? `, because ${root} is read-only for this node: ${writableAdvice}` : `: ${code}`;
        throw new MissingSourceError(`cannot create the subPath ${subPath}${why}`);
      });
    }
    held = await hold(next, opened).catch(({ code }: NodeJS.ErrnoException) => {
      const why =
        code === 'ENOTDIR' ? 'a file is in its way' : `${code}. A symlink in it must be relative, and have a target`;
      throw new MissingSourceError(`cannot open the subPath ${subPath}: ${why}`);
    });
    if (held.real !== root && !held.real.startsWith(join(root, '/'))) {
      throw new MissingSourceError(`volume: subPath ${subPath} leads out of the volume`);
    }
    if (isNew) await chmod(held.fixed, mode & 0o7777);
  }
  return pin ? await pin(held) : held.real;
}
