import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { chmod, mkdir, readFile, readdir, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { promisify } from 'node:util';
import { syncDirectory } from '../../base/files/sync-directory.ts';
import type { AsRoot } from '../namespaces/as-root-of-user.ts';
import { hexOf } from './digest.ts';
import { ImageError, asImageError } from './image-error.ts';
import type { LayerRules } from './layer-entries.ts';
import { abandonedIn } from './leftovers.ts';
import { isHeld, withLease } from './lease.ts';
import { saveUndeclared } from './undeclared-folders.ts';
import { unpackLayer } from './unpack.ts';

const run = promisify(execFile);

/** Makes a folder writable, because ordinary users cannot delete files otherwise. */
async function makeWritable(folder: string): Promise<void> {
  await chmod(folder, 0o700);
  for (const entry of await readdir(folder, { withFileTypes: true })) {
    if (entry.isDirectory()) await makeWritable(join(folder, entry.name));
  }
}

async function removeTree(folder: string, asRoot: AsRoot | undefined): Promise<void> {
  try {
    await rm(folder, { recursive: true, force: true });
  } catch {
    if (asRoot !== undefined) {
      // some files belong to subordinate users
      const [program = '', ...args] = asRoot(['rm', '-rf', '--', folder]);
      await run(program, args);
      return;
    }
    await makeWritable(folder);
    await rm(folder, { recursive: true, force: true });
  }
}

/**
 * Unpacked layers by diff id:
 *
 *     layers/3f4a…/files        a lower directory for overlayfs
 *     layers/3f4a…/layer.json   its size
 *     layers/.3f4a….new…        an unfinished layer
 */
export class LayerStore {
  readonly #folder: string;
  readonly #leases: string;
  readonly #rules: LayerRules;
  readonly #underWay = new Map<string, Promise<void>>();

  constructor(folder: string, leases: string, rules: LayerRules) {
    this.#folder = folder;
    this.#leases = leases;
    this.#rules = rules;
  }

  #removeTree(folder: string): Promise<void> {
    return removeTree(folder, this.#rules.asRoot);
  }

  filesOf(diffId: string): string {
    return join(this.#folder, hexOf(diffId), 'files');
  }

  /** Returns undefined if the layer is absent. */
  async sizeOf(diffId: string): Promise<number | undefined> {
    const text = await readFile(join(this.#folder, hexOf(diffId), 'layer.json'), 'utf8').catch(() => undefined);
    return text === undefined ? undefined : (JSON.parse(text) as { sizeBytes: number }).sizeBytes;
  }

  async usedBytes(): Promise<number> {
    const names = (await readdir(this.#folder)).filter((name) => !name.startsWith('.'));
    const sizes = await Promise.all(names.map((name) => this.sizeOf(`sha256:${name}`)));
    return sizes.reduce<number>((sum, size) => sum + (size ?? 0), 0);
  }

  /** Unpacks a missing layer. If several calls need the same layer, in this process or another, only the first does the work. */
  async ensure(diffId: string, open: () => Promise<Readable>): Promise<void> {
    for (;;) {
      const other = this.#underWay.get(diffId);
      if (other === undefined) break;
      const hasWorked = await other.then(
        () => true,
        () => false,
      );
      if (hasWorked) return;
      // the first call's source may be damaged, so try our own
    }
    const work = this.#ensure(diffId, open).finally(() => this.#underWay.delete(diffId));
    this.#underWay.set(diffId, work);
    await work;
  }

  async #ensure(diffId: string, open: () => Promise<Readable>): Promise<void> {
    if ((await this.sizeOf(diffId)) !== undefined) return;
    await withLease(join(this.#leases, `layer-${hexOf(diffId)}`), async () => {
      if ((await this.sizeOf(diffId)) === undefined) await this.#unpack(diffId, await open());
    });
  }

  async #unpack(diffId: string, source: Readable): Promise<void> {
    const name = hexOf(diffId);
    await this.#removeLeftovers(`.${name}.`);
    const temporary = join(this.#folder, `.${name}.new-${randomBytes(4).toString('hex')}`);
    const files = join(temporary, 'files');
    try {
      await mkdir(files, { recursive: true });
      // independent of the umask; the layer may have an entry that changes this
      await chmod(files, 0o755);
      const layer = await unpackLayer(source, files, this.#rules);
      if (layer.diffId !== diffId) {
        throw new ImageError(
          'invalid',
          `a layer has other content than its image says: ${layer.diffId}, not ${diffId}`,
        );
      }
      await writeFile(join(temporary, 'layer.json'), JSON.stringify({ sizeBytes: layer.sizeBytes }));
      await saveUndeclared(files, layer.undeclared);
      // a layer gets its name only when its files are durable
      await run('sync', ['-f', files]);
      await rename(temporary, join(this.#folder, name)).catch(async (error: NodeJS.ErrnoException) => {
        // another process has finished the layer first
        if ((await this.sizeOf(diffId)) === undefined) throw error;
        await this.#removeTree(temporary);
      });
      await syncDirectory(this.#folder);
    } catch (error) {
      source.destroy();
      await this.#removeTree(temporary);
      throw asImageError(error);
    }
  }

  async #removeLeftovers(prefix: string): Promise<void> {
    const names = (await readdir(this.#folder)).filter((name) => name.startsWith(prefix));
    await Promise.all(names.map((name) => this.#removeTree(join(this.#folder, name))));
  }

  /** Deletes unfinished folders of dead processes. */
  async removeInterrupted(): Promise<void> {
    const names = (await readdir(this.#folder)).filter((name) => name.startsWith('.'));
    for (const name of names) {
      if (await isHeld(join(this.#leases, `layer-${name.slice(1, 65)}`))) continue;
      // another process may delete it at the same time
      await this.#removeTree(join(this.#folder, name)).catch(() => {});
    }
  }

  /** Returns the diff ids of layers that are older than a day. Without an image by now, they will never get one. */
  async old(ageMs?: number): Promise<string[]> {
    const names = await abandonedIn(this.#folder, ageMs);
    return names.filter((name) => !name.startsWith('.')).map((name) => `sha256:${name}`);
  }

  /** Deletes unfinished folders that are older than a day. */
  async removeAbandoned(): Promise<void> {
    const names = (await abandonedIn(this.#folder)).filter((name) => name.startsWith('.'));
    await Promise.all(names.map((name) => this.#removeTree(join(this.#folder, name))));
  }

  /** Removes the layer at once. The returned function deletes its files, which takes longer. */
  async takeAway(diffId: string): Promise<() => Promise<void>> {
    const aside = join(this.#folder, `.${hexOf(diffId)}.old-${randomBytes(4).toString('hex')}`);
    try {
      await rename(join(this.#folder, hexOf(diffId)), aside);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    }
    return () => this.#removeTree(aside);
  }
}
