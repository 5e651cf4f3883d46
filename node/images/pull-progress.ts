import { randomBytes } from 'node:crypto';
import { mkdir, readFile, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { systemClock } from '../../base/clock.ts';
import { readNamesOrEmpty } from '../../base/system/read-or-empty.ts';
import { writeWhole } from '../../base/files/write-whole.ts';
import { untouchedMs } from './lease.ts';

/** The progress of a pull, in bytes of compressed layers. */
export interface PullProgress {
  /** `docker.io/library/nginx:1.27` */
  readonly name: string;
  readonly receivedBytes: number;
  readonly totalBytes: number;
}

const writeMs = 500;
/** A progress file that was not updated for this long belongs to a killed process. */
const staleMs = 10_000;

const folderIn = (imagesFolder: string): string => join(imagesFolder, 'pulls');

/** Reports the progress of a pull to other processes, in a file that exists during the pull. */
export class ProgressReport {
  readonly #path: string;
  readonly #name: string;
  readonly #totalBytes: number;
  #receivedBytes = 0;
  #written = Promise.resolve();
  readonly #stop: () => void;

  constructor(imagesFolder: string, name: string, totalBytes: number) {
    this.#path = join(folderIn(imagesFolder), `${randomBytes(8).toString('hex')}.json`);
    this.#name = name;
    this.#totalBytes = totalBytes;
    const write = (): void => void (this.#written = this.#written.then(() => this.#write()));
    write();
    this.#stop = systemClock.every(writeMs, write);
  }

  async #write(): Promise<void> {
    const progress = { name: this.#name, receivedBytes: this.#receivedBytes, totalBytes: this.#totalBytes };
    try {
      await mkdir(join(this.#path, '..'), { recursive: true });
      await writeWhole(this.#path, JSON.stringify(progress), { mode: 0o644, isDurable: false });
    } catch {
      // ignore the error: other processes then see no progress, and the pull reports its own errors
    }
  }

  /** Adds received bytes. A download that restarts passes a negative number, to undo its progress. */
  add(bytes: number): void {
    this.#receivedBytes += bytes;
  }

  async end(): Promise<void> {
    this.#stop();
    await this.#written;
    await rm(this.#path, { force: true });
  }
}

/** Returns the pulls that any process is currently running for this image store. */
export async function pullsUnderWay(imagesFolder: string): Promise<PullProgress[]> {
  const folder = folderIn(imagesFolder);
  const files = (await readNamesOrEmpty(folder)).filter((file) => file.endsWith('.json'));
  const found = await Promise.all(
    files.map(async (file) => {
      const path = join(folder, file);
      try {
        const { mtimeMs } = await stat(path);
        if (untouchedMs(mtimeMs) <= staleMs) return JSON.parse(await readFile(path, 'utf8')) as PullProgress;
        await rm(path, { force: true });
      } catch {
        // the pull has just ended
      }
      return undefined;
    }),
  );
  return found.filter((pull) => pull !== undefined).sort((a, b) => (a.name < b.name ? -1 : 1));
}
