import { readFile, readdir, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { writeWhole } from '../../base/files/write-whole.ts';
import { undefinedUnlessShortage } from '../../base/system/shortage.ts';
import { hexOf } from './digest.ts';
import { parseDescription, type ImageDescription } from './manifest.ts';

/** The configs of images, each in a file that is named after the image's id. */
export class ConfigStore {
  readonly #folder: string;

  constructor(folder: string) {
    this.#folder = folder;
  }

  fileOf(id: string): string {
    return join(this.#folder, hexOf(id));
  }

  /** Returns undefined if the config is absent or damaged. */
  async get(id: string): Promise<{ readonly bytes: Buffer; readonly description: ImageDescription } | undefined> {
    try {
      const bytes = await readFile(this.fileOf(id));
      return { bytes, description: parseDescription(bytes, { isStored: true }) };
    } catch (error) {
      return undefinedUnlessShortage(error);
    }
  }

  async put(id: string, bytes: Buffer): Promise<void> {
    if ((await this.get(id))?.bytes.equals(bytes) !== true) await writeWhole(this.fileOf(id), bytes, { mode: 0o644 });
  }

  remove(id: string): Promise<void> {
    return rm(this.fileOf(id), { force: true });
  }

  async usedBytes(): Promise<number> {
    const names = await readdir(this.#folder);
    const files = await Promise.all(names.map((name) => stat(join(this.#folder, name)).catch(() => undefined)));
    return files.reduce((sum, file) => sum + (file?.size ?? 0), 0);
  }
}
