import { readFile, readdir, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { undefinedIfMissing } from '../../base/files/is-missing.ts';
import { writeWhole } from '../../base/files/write-whole.ts';
import { undefinedUnlessShortage } from '../../base/system/shortage.ts';
import { hexOf } from './digest.ts';
import { copiesIdsOf } from './lower-links.ts';
import { parseDescription, type ImageDescription } from './manifest.ts';

interface StoredConfig {
  readonly bytes: Buffer;
  readonly description: ImageDescription;
}

/** The configs of images, each in a file that is named after the image's id. */
export class ConfigStore {
  readonly #folder: string;

  constructor(folder: string) {
    this.#folder = folder;
  }

  fileOf(id: string): string {
    return join(this.#folder, hexOf(id));
  }

  /** Returns undefined if the config is absent or damaged. Rejects if its file cannot be read. */
  async #read(id: string): Promise<StoredConfig | undefined> {
    const bytes = await readFile(this.fileOf(id)).catch(undefinedIfMissing);
    try {
      return bytes && { bytes, description: parseDescription(bytes, { isStored: true }) };
    } catch {
      return undefined;
    }
  }

  /** Returns undefined if the config is absent, damaged or unreadable. */
  get(id: string): Promise<StoredConfig | undefined> {
    return this.#read(id).catch(undefinedUnlessShortage);
  }

  /**
   * Returns the layers of the images. `areKnown` is false if a config is unreadable, or if the config of an image in
   * `used` is absent or damaged.
   */
  async layersOf(
    ids: Iterable<string>,
    used?: ReadonlySet<string>,
  ): Promise<{ diffIds: Set<string>; areKnown: boolean }> {
    const diffIds = new Set<string>();
    let areKnown = true;
    for (const id of ids) {
      const stored = await this.#read(id).catch((error: unknown) => {
        areKnown = false;
        return undefinedUnlessShortage(error);
      });
      if (stored === undefined && used?.has(id)) areKnown = false;
      const own = stored?.description.diffIds ?? [];
      for (const diffId of [...own, ...copiesIdsOf(own)]) diffIds.add(diffId);
    }
    return { diffIds, areKnown };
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
