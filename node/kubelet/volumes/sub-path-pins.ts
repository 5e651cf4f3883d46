/**
 * A container that shares a volume could replace a subPath with a symlink after the kubelet has checked it. So the
 * runtime gets a "pin" instead: a bind mount of the checked file or folder, at a path that no container can change.
 */
import { execFile } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, rmdir, stat, unlink, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import type { Volume } from '../../../api/types/core-v1.ts';
import { isExternal } from '../volume-paths.ts';
import type { LocalVolumes } from './local-volumes.ts';
import { mountsBelow, unmountBelow } from './memory-volume.ts';

const run = promisify(execFile);
const pinsFolder = (podDir: string): string => join(podDir, 'sub-paths');

/** An open file or folder. `fixed` is its path in /proc, which still leads to it if a container renames files. */
export interface Held {
  readonly real: string;
  readonly fixed: string;
}

/** The pins for one start of a container. Dispose of them afterwards: the container keeps its own mounts. */
export class SubPathPins {
  readonly #podDir: string;
  readonly #localVolumes: LocalVolumes;
  readonly #made: string[] = [];

  constructor(podDir: string, localVolumes: LocalVolumes) {
    this.#podDir = podDir;
    this.#localVolumes = localVolumes;
  }

  /**
   * Returns the path that the runtime must mount for a subPath of the volume at `root`. The user's own folders get no
   * pin, because the runtime needs their real paths to hide files in them.
   */
  async pathOf(volume: Volume, root: string, { real, fixed }: Held): Promise<string> {
    const isOurs = root.startsWith(`${this.#podDir}/`) || this.#localVolumes.has(root);
    if (!volume.emptyDir && !(isExternal(volume) && isOurs)) return real;
    // a pin would lack the mounts below the folder, and removing a recursive one would unmount the originals
    if ((await mountsBelow(real)).some((path) => path !== real)) return real;
    // the runtime tells by this path whether it may change the owners of the files
    const path = join(pinsFolder(this.#podDir), volume.emptyDir ? 'empty-dir' : 'external', randomUUID());
    await mkdir(dirname(path), { recursive: true });
    this.#made.push(path);
    await ((await stat(fixed)).isDirectory() ? mkdir(path) : writeFile(path, ''));
    await run('mount', ['--no-canonicalize', '--bind', fixed, path]);
    return path;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    // a busy pin stays until its pod ends. Never remove recursively, because a pin shows the volume's files
    for (const path of this.#made) {
      await run('umount', [path]).catch(() => {});
      await rmdir(path).catch(() => unlink(path).catch(() => {}));
    }
  }
}

/** Unmounts the pins that a killed kubelet has left, which would keep a volume's device busy. */
export async function releasePins(podDir: string): Promise<void> {
  if (existsSync(pinsFolder(podDir))) await unmountBelow(pinsFolder(podDir));
}
