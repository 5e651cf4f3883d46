import { createReadStream, createWriteStream } from 'node:fs';
import { readdir, rename, rm, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import type { Clock } from '../../../base/clock.ts';
import type { Log } from '../../../base/log.ts';
import { messageOf } from '../../../client/api-errors.ts';
import type { CriClient } from '../../cri/client.ts';
import { containerState } from '../../cri/types.ts';
import type { KubeletSettings } from '../configuration/fields.ts';

export interface LogRotationOptions {
  readonly cri: CriClient;
  readonly clock: Clock;
  readonly log: Log;
  readonly settings: KubeletSettings;
  /** returns true for simulated containers, whose logs are too short to need rotation */
  readonly isSimulated: (containerId: string) => boolean;
}

const temporary = '.tmp';
export const compressed = '.gz';

/** Returns a name such as `0.log.20260102-150405` for `0.log`. */
export const rotatedName = (path: string, nowMs: number): string =>
  `${path}.${new Date(nowMs).toISOString().slice(0, 19).replaceAll(/[-:]/g, '').replace('T', '-')}`;

/** Returns the time in a rotated file's name, which is rounded down to a second. Undefined if the name has none. */
export function rotatedAtMs(part: string): number | undefined {
  const [, year, month, day, ...time] = /\.(\d{4})(\d\d)(\d\d)-(\d\d)(\d\d)(\d\d)(?:\.gz)?$/.exec(part) ?? [];
  return Date.parse(`${year}-${month}-${day}T${time.join(':')}Z`) || undefined;
}

/**
 * Returns the name of the next rotated file. Readers order the files by name, so the new name sorts after all `parts`
 * (the earlier rotated files), even if the clock was set back.
 */
export function nextPartName(path: string, parts: readonly string[], nowMs: number): string {
  const lastMs = rotatedAtMs(parts.at(-1) ?? '') ?? 0;
  return rotatedName(path, Math.max(nowMs, lastMs + 1000));
}

/** Returns a log's rotated files (`parts`), oldest first, and the files that an interrupted compression left behind. */
export function partsOf(log: string, names: readonly string[]): { parts: string[]; leftovers: string[] } {
  const own = names.filter((name) => name.startsWith(`${log}.`)).sort();
  const leftovers = own.filter((name) => name.endsWith(temporary));
  // uncompressed files that already have a compressed copy
  const doubles = own.filter((name) => own.includes(`${name}${compressed}`));
  return {
    parts: own.filter((name) => !leftovers.includes(name) && !doubles.includes(name)),
    leftovers: [...leftovers, ...doubles],
  };
}

async function compress(path: string): Promise<void> {
  const unfinished = `${path}${temporary}`;
  await pipeline(createReadStream(path), createGzip(), createWriteStream(unfinished, { mode: 0o640 }));
  await rename(unfinished, `${path}${compressed}`);
  await rm(path);
}

/** Starts a new file when a container's log is too long, and keeps a limited number of old files. */
export class LogRotation {
  readonly #options: LogRotationOptions;

  constructor(options: LogRotationOptions) {
    this.#options = options;
  }

  async rotateAll(): Promise<void> {
    const { cri, log, isSimulated } = this.#options;
    const filter = { state: { state: containerState.running } };
    const { containers } = await cri.call('ListContainers', { filter });
    for (const { id } of containers.filter((container) => !isSimulated(container.id))) {
      await this.#rotate(id).catch((error: unknown) =>
        log.warn({ container: id, error: messageOf(error) }, "could not rotate a container's log"),
      );
    }
  }

  async #rotate(containerId: string): Promise<void> {
    const { cri, settings } = this.#options;
    const { status } = await cri.call('ContainerStatus', { containerId });
    const { logPath } = status;
    if (logPath === '') return;
    const file = await stat(logPath).catch(() => undefined);
    // if the log was deleted or moved, reopen it: otherwise the runtime keeps writing to a file that nobody reads
    if (file === undefined) await cri.call('ReopenContainerLog', { containerId });
    if (file === undefined || file.size <= settings.containerLogMaxSize) return;
    await this.#makeRoom(logPath);
    await this.#startNewFile(containerId, logPath);
  }

  /** Deletes the oldest rotated files to make room for a new one, and compresses the remaining ones. */
  async #makeRoom(logPath: string): Promise<void> {
    const folder = dirname(logPath);
    const { parts, leftovers } = partsOf(basename(logPath), await readdir(folder));
    const kept = this.#options.settings.containerLogMaxFiles - 2;
    const excess = parts.splice(0, Math.max(0, parts.length - kept));
    for (const name of [...leftovers, ...excess]) await rm(join(folder, name), { force: true });
    for (const name of parts) if (!name.endsWith(compressed)) await compress(join(folder, name));
  }

  async #startNewFile(containerId: string, logPath: string): Promise<void> {
    const { cri, clock } = this.#options;
    const { parts } = partsOf(basename(logPath), await readdir(dirname(logPath)));
    const part = nextPartName(logPath, parts, clock.nowMs());
    await rename(logPath, part);
    try {
      await cri.call('ReopenContainerLog', { containerId });
    } catch (error) {
      await rename(part, logPath); // undo the rename, because the runtime still writes to this file
      throw error;
    }
  }
}
