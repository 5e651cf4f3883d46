/**
 * A container that shares a volume could replace a subPath with a symlink after the kubelet has checked it. So the
 * runtime gets a "pin" instead: a bind mount of the checked file or folder, at a path that no container can change.
 */
import { execFile } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, rmdir, stat, unlink, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { promisify } from 'node:util';
import { isVolumeName } from '../../../api/volumes/local-volumes.ts';
import { unmountBelow } from './memory-volume.ts';

const run = promisify(execFile);
const pinsFolder = (podDir: string): string => join(podDir, 'sub-paths');

/** The pins for one start of a container. Dispose of them afterwards: the container keeps its own mounts. */
export class SubPathPins {
  readonly #podDir: string;
  readonly #made: string[] = [];

  constructor(podDir: string) {
    this.#podDir = podDir;
  }

  /** False without root, and for the user's own folders: the runtime needs their real paths to hide files in them. */
  canPin(volume: string): boolean {
    return process.getuid?.() === 0 && (volume.startsWith(this.#podDir) || isVolumeName(basename(volume)));
  }

  /** `descriptor` is the path of an open file or folder in /proc. Resolves with the pin's path. */
  readonly pin = async (descriptor: string): Promise<string> => {
    const path = join(pinsFolder(this.#podDir), randomUUID());
    await mkdir(pinsFolder(this.#podDir), { recursive: true });
    this.#made.push(path);
    await ((await stat(descriptor)).isDirectory() ? mkdir(path) : writeFile(path, ''));
    await run('mount', ['--no-canonicalize', '--bind', descriptor, path]);
    return path;
  };

  async [Symbol.asyncDispose](): Promise<void> {
    // a pin that is busy stays until `releasePins`. Never remove recursively, because a pin shows the volume's files
    for (const path of this.#made) {
      await unmountBelow(path).catch(() => {});
      await rmdir(path).catch(() => unlink(path).catch(() => {}));
    }
  }
}

/** Unmounts the pins that a killed kubelet has left, which would keep a volume's device busy. */
export async function releasePins(podDir: string): Promise<void> {
  if (existsSync(pinsFolder(podDir))) await unmountBelow(pinsFolder(podDir));
}
