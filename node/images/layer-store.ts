import { randomBytes } from 'node:crypto';
import { chmod, mkdir, readFile, readdir, rename, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { Readable } from 'node:stream';
import { undefinedIfMissing } from '../../base/files/is-missing.ts';
import { syncDirectory } from '../../base/files/sync-directory.ts';
import { removeFolder } from '../../base/files/remove-folder.ts';
import { objectIn } from '../../base/json-object.ts';
import { undefinedUnlessShortage } from '../../base/system/shortage.ts';
import { runCommand, type AsRoot } from '../namespaces/as-root-of-user.ts';
import { hexOf } from './digest.ts';
import { ImageError, asImageError } from './image-error.ts';
import { type LayerRules, type LowerLink, fileBytesMin } from './layer-entries.ts';
import { isGeneratedName } from '../../base/files/generated-name.ts';
import { abandonedIn } from './leftovers.ts';
import { isHeld, withLease } from './lease.ts';
import { copiesIdsOf, copyOriginals } from './lower-links.ts';
import { saveUndeclared, undeclaredFileOf, undeclaredIn } from './undeclared-folders.ts';
import { unpackLayer } from './unpack.ts';

/** Makes a folder and its subfolders writable, because only root can delete files in a read-only folder. */
async function makeWritable(folder: string): Promise<void> {
  await chmod(folder, 0o700);
  for (const entry of await readdir(folder, { withFileTypes: true })) {
    if (entry.isDirectory()) await makeWritable(join(folder, entry.name));
  }
}

async function removeTree(folder: string, asRoot: AsRoot | undefined): Promise<void> {
  try {
    await removeFolder(folder);
  } catch {
    if (asRoot !== undefined) {
      // some files belong to the user's subordinate UIDs, so delete them as root of a user namespace
      await runCommand(asRoot(['rm', '-rf', '--', folder]));
      return;
    }
    await makeWritable(folder);
    await removeFolder(folder);
  }
}

interface LayerFacts {
  readonly sizeBytes: number;
  readonly lowerLinks?: readonly LowerLink[];
  /** false if `files` was empty after unpacking. Earlier releases do not write this field */
  readonly hasFiles?: boolean;
  /** the mode of `files`, which shows whether `chmod -R` has run over the layer. Earlier releases do not write it */
  readonly mode?: number;
  /** true if files lost their owners, because the user had no subordinate ids. Earlier releases do not write it */
  readonly hasLostOwners?: boolean;
}

/** A folder that this user may not read counts as filled. */
const stateOf = (folder: string): Promise<'missing' | 'empty' | 'filled'> =>
  readdir(folder).then(
    (names) => (names.length === 0 ? 'empty' : 'filled'),
    (error: NodeJS.ErrnoException) => (error.code === 'ENOENT' ? 'missing' : 'filled'),
  );

/** Puts the files of a layer into an empty folder. */
type Fill = (files: string) => Promise<LayerFacts & { readonly undeclared: readonly string[] }>;

/**
 * Unpacked layers by diff id:
 *
 *     layers/3f4a…/files        a lower directory for overlayfs
 *     layers/3f4a…/layer.json   its size, and its hard links to lower layers
 *     layers/3f4a…/damaged      the folder that a repair has replaced. Containers may still run on it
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

  async #sizeOf(diffId: string): Promise<number | undefined> {
    return (await this.#factsOf(diffId))?.sizeBytes;
  }

  #factsFileOf(diffId: string): string {
    return join(this.#folder, hexOf(diffId), 'layer.json');
  }

  /** Returns undefined if layer.json is absent or damaged. */
  async #factsOf(diffId: string): Promise<LayerFacts | undefined> {
    const text = await readFile(this.#factsFileOf(diffId), 'utf8').catch(undefinedUnlessShortage);
    return objectIn(text ?? '') as LayerFacts | undefined;
  }

  async #isChanged(diffId: string, { mode }: LayerFacts): Promise<boolean> {
    return mode !== undefined && mode !== (await stat(this.filesOf(diffId)).catch(() => undefined))?.mode;
  }

  /** Returns the path of a layer's missing or damaged part. It does not check the individual files in `files`. */
  async #damageOf(diffId: string): Promise<string | undefined> {
    const files = this.filesOf(diffId);
    const [facts, state, undeclared] = await Promise.all([
      this.#factsOf(diffId),
      stateOf(files),
      undeclaredIn(files).catch(undefinedUnlessShortage),
    ]);
    if (facts === undefined) return this.#factsFileOf(diffId);
    const hadFiles = facts.hasFiles ?? facts.sizeBytes >= fileBytesMin;
    if (state === 'missing' || (state === 'empty' && hadFiles)) return files;
    if (await this.#isChanged(diffId, facts)) return files;
    // unpack again to restore the owners. Until then `stackOf` accepts the layer, because root containers can use it
    if (facts.hasLostOwners === true && this.#rules.keepsOwnership) return files;
    return undeclared === undefined ? undeclaredFileOf(files) : undefined;
  }

  async has(diffId: string): Promise<boolean> {
    return (await this.#damageOf(diffId)) === undefined;
  }

  /** Returns the path of the first missing or damaged part of an image's layers. */
  async damageIn(diffIds: readonly string[]): Promise<string | undefined> {
    const facts = await Promise.all(diffIds.map((diffId) => this.#factsOf(diffId)));
    const ids = [...diffIds, ...copiesIdsOf(diffIds).filter((_, i) => facts[i]?.lowerLinks)];
    return (await Promise.all(ids.map((id) => this.#damageOf(id)))).find((path) => path !== undefined);
  }

  /** Returns the ids and sizes of the layers to mount for an image, the lowest first. Undefined if any is unusable. */
  async stackOf(diffIds: readonly string[]): Promise<Map<string, number> | undefined> {
    const facts = await Promise.all(diffIds.map((diffId) => this.#factsOf(diffId)));
    const copiesIds = facts.some((each) => each?.lowerLinks) ? copiesIdsOf(diffIds) : [];
    const stack = new Map<string, number>();
    for (const [i, diffId] of diffIds.entries()) {
      const own = facts[i];
      if (own === undefined || (await this.#isChanged(diffId, own))) return undefined;
      const layers: [string, number | undefined][] = [[diffId, own.sizeBytes]];
      if (own.lowerLinks) layers.push([copiesIds[i] ?? '', await this.#sizeOf(copiesIds[i] ?? '')]);
      for (const [id, sizeBytes] of layers) {
        if (sizeBytes === undefined) return undefined;
        stack.delete(id); // if a layer occurs twice, keep only its upper position
        stack.set(id, sizeBytes);
      }
    }
    return stack;
  }

  /** For each layer with hard links to lower layers, adds a layer with copies of the link targets (lower-links.ts). */
  async ensureCopies(diffIds: readonly string[]): Promise<void> {
    for (const [i, id] of copiesIdsOf(diffIds).entries()) {
      const links = (await this.#factsOf(diffIds[i] ?? ''))?.lowerLinks;
      const below = links && (await this.stackOf(diffIds.slice(0, i)));
      if (links === undefined || below === undefined) continue;
      const lower = [...below.keys()].map((each) => this.filesOf(each));
      await this.#ensure(id, async (files) => ({
        ...(await copyOriginals(links, lower, files, this.#rules)),
        hasLostOwners: !this.#rules.keepsOwnership,
      }));
    }
  }

  async usedBytes(): Promise<number> {
    const names = (await readdir(this.#folder)).filter((name) => !name.startsWith('.'));
    const sizes = await Promise.all(names.map((name) => this.#sizeOf(`sha256:${name}`)));
    return sizes.reduce<number>((sum, size) => sum + (size ?? 0), 0);
  }

  /**
   * Unpacks a missing or damaged layer.
   * If several calls need the same layer, in this process or another, only the first does the work.
   * `label` names the layer in messages.
   */
  async ensure(diffId: string, label: string, open: () => Promise<Readable>): Promise<void> {
    for (;;) {
      const other = this.#underWay.get(diffId);
      if (other === undefined) break;
      const hasWorked = await other.then(
        () => true,
        () => false,
      );
      if (hasWorked) return;
      // the concurrent call failed, perhaps because its source is damaged, so unpack from our own source
    }
    const work = this.#ensure(diffId, (files) => this.#unpack(diffId, label, open, files)).finally(() =>
      this.#underWay.delete(diffId),
    );
    this.#underWay.set(diffId, work);
    await work;
  }

  async #ensure(diffId: string, fill: Fill): Promise<void> {
    if (await this.has(diffId)) return;
    await withLease(join(this.#leases, `layer-${hexOf(diffId)}`), async () => {
      if (!(await this.has(diffId))) await this.#make(diffId, fill);
    });
  }

  async #unpack(diffId: string, label: string, open: () => Promise<Readable>, files: string): ReturnType<Fill> {
    const source = await open();
    try {
      const { lowerLinks, ...layer } = await unpackLayer(source, files, this.#rules);
      if (layer.diffId === diffId) return { ...layer, ...(lowerLinks.length > 0 && { lowerLinks }) };
      throw new ImageError('invalid', `it has the digest ${layer.diffId}, but its image lists ${diffId}`);
    } catch (error) {
      source.destroy();
      if (!(error instanceof ImageError)) throw error;
      throw new ImageError(error.code, `${label}: ${error.message}`, { cause: error });
    }
  }

  async #make(diffId: string, fill: Fill): Promise<void> {
    const name = hexOf(diffId);
    await this.#removeLeftovers(`.${name}.`);
    const temporary = join(this.#folder, `.${name}.new-${randomBytes(4).toString('hex')}`);
    const files = join(temporary, 'files');
    try {
      await mkdir(files, { recursive: true });
      // set the mode regardless of the umask. If the layer's archive has an entry for `/`, that overrides this mode
      await chmod(files, 0o755);
      const { sizeBytes, lowerLinks, undeclared, hasLostOwners } = await fill(files);
      const hasFiles = (await stateOf(files)) === 'filled';
      const { mode } = await stat(files);
      const facts: LayerFacts = { sizeBytes, lowerLinks, hasFiles, mode, hasLostOwners };
      await writeFile(join(temporary, 'layer.json'), JSON.stringify(facts));
      await saveUndeclared(files, undeclared);
      // flush the files before the rename, so that a power failure leaves no incomplete layer under the final name
      await runCommand(['sync', '-f', files]);
      const final = join(this.#folder, name);
      await rename(temporary, final).catch(async (error: NodeJS.ErrnoException) => {
        // the error is harmless if another process has finished the same layer first
        if (await this.has(diffId)) return this.#removeTree(temporary);
        if (error.code !== 'ENOTEMPTY' && error.code !== 'EEXIST') throw error;
        await rename(final, join(temporary, 'damaged'));
        await rename(temporary, final);
      });
      await syncDirectory(this.#folder);
    } catch (error) {
      await this.#removeTree(temporary);
      throw asImageError(error, dirname(this.#folder));
    }
  }

  async #removeLeftovers(prefix: string): Promise<void> {
    const names = (await readdir(this.#folder)).filter((name) => name.startsWith(prefix));
    await Promise.all(names.map((name) => this.#removeTree(join(this.#folder, name))));
  }

  /** Deletes the unfinished layer folders that dead processes have left behind. */
  async removeInterrupted(): Promise<void> {
    const names = (await readdir(this.#folder)).filter((name) => name.startsWith('.'));
    for (const name of names) {
      if (await isHeld(join(this.#leases, `layer-${name.slice(1, 65)}`))) continue;
      // ignore errors, because another process may be deleting the same folder
      await this.#removeTree(join(this.#folder, name)).catch(() => {});
    }
  }

  /**
   * Returns the diff ids of layers older than `ageMs`, by default a day. A younger layer may belong to a pull that has
   * not yet recorded its image.
   */
  async old(ageMs?: number): Promise<string[]> {
    const names = await abandonedIn(this.#folder, ageMs);
    return names.filter((name) => isGeneratedName(name) && !name.startsWith('.')).map((name) => `sha256:${name}`);
  }

  /** Deletes unfinished folders that are older than a day. */
  async removeAbandoned(): Promise<void> {
    const names = (await abandonedIn(this.#folder)).filter((name) => isGeneratedName(name) && name.startsWith('.'));
    await Promise.all(names.map((name) => this.#removeTree(join(this.#folder, name))));
  }

  /** Takes the layer out of use by renaming its folder. The returned function deletes the files, which takes longer. */
  async takeAway(diffId: string): Promise<() => Promise<void>> {
    const aside = join(this.#folder, `.${hexOf(diffId)}.old-${randomBytes(4).toString('hex')}`);
    await rename(join(this.#folder, hexOf(diffId)), aside).catch(undefinedIfMissing);
    return () => this.#removeTree(aside);
  }
}
