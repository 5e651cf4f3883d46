import { readFile, readdir, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { undefinedIfMissing } from '../../base/files/is-missing.ts';
import { machineTimeMs, systemClock } from '../../base/clock.ts';
import { writeWhole } from '../../base/files/write-whole.ts';
import { objectIn } from '../../base/json-object.ts';
import { digestOf, hexOf, isDigest } from './digest.ts';

/** Records that an image has a name, or that a container uses the image. */
export interface ImageRecord {
  readonly name: string;
  /** digest of the image's config */
  readonly image: string;
  /** in a name's record: true if the image was loaded from a file, not pulled from a registry */
  readonly isLoaded?: true;
  /** in a name's record: when the load or pull began. Older versions do not record it */
  readonly sinceMs?: number;
  /** in a container's record: the data folder of the node that runs the container */
  readonly holder?: string;
  /** in a container's record: the names that the image had when the container was created */
  readonly names?: readonly string[];
}

export interface NamedImage {
  /** the digest of the config, as in Docker and containerd */
  readonly id: string;
  /** `docker.io/library/nginx:1.27` */
  readonly names: readonly string[];
  /** `docker.io/library/nginx@sha256:…` */
  readonly digests: readonly string[];
}

export function namedImage(id: string, records: readonly ImageRecord[]): NamedImage {
  const all = records.filter(({ image, name }) => image === id && !isDigest(name)).map(({ name }) => name);
  const names = all.filter((name) => !name.includes('@')).sort();
  return { id, names, digests: all.filter((name) => name.includes('@')).sort() };
}

export const idsIn = (records: readonly ImageRecord[]): Set<string> => new Set(records.map(({ image }) => image));

/** Returns the images that containers run, and newer images with the same names, which containers use on restart. */
export function idsInUse(uses: readonly ImageRecord[], names: readonly ImageRecord[]): Set<string> {
  const used = new Set(uses.flatMap((use) => use.names ?? []));
  // older versions record no names. If such a container's image was replaced, any loaded image may be its successor
  const named = idsIn(names.filter(({ name }) => !isDigest(name)));
  const isUnsure = uses.some((use) => use.names === undefined && !named.has(use.image));
  return idsIn([...uses, ...names.filter(({ name, isLoaded }) => used.has(name) || (isUnsure && isLoaded))]);
}

/** Stamps a load or pull that begins now. Other processes compare the stamp with theirs, so it uses the wall clock. */
export const stampNow = (): Pick<ImageRecord, 'sinceMs'> => ({ sinceMs: machineTimeMs(systemClock) });

/**
 * True if a pull must not write `own`, because a load or pull that began later has given the name to another image.
 * A time in the future does not count: the clock was set back.
 */
export function isOvertaken(own: ImageRecord, records: readonly ImageRecord[]): boolean {
  const { sinceMs = 0 } = records.find(({ name, image }) => name === own.name && image !== own.image) ?? {};
  return !own.isLoaded && sinceMs > (own.sinceMs ?? Infinity) && sinceMs <= machineTimeMs(systemClock);
}

/** The coarsest mtime resolution of file systems. Two changes within this time may get the same mtime. */
const sameTimeMs = 2000;

/** Keeps each record in its own file, so that processes can write at the same time. */
export class ImageRecords {
  readonly #folder: string;
  readonly #isDurable: boolean;
  /** the last result of `list`, cached until the folder changes. Kubelets list the images frequently */
  #known: { readonly records: ImageRecord[]; readonly changedNs: bigint } | undefined;

  /** `isDurable` means that records survive a power failure. */
  constructor(folder: string, isDurable: boolean) {
    this.#folder = folder;
    this.#isDurable = isDurable;
  }

  #path(name: string): string {
    return join(this.#folder, `${hexOf(digestOf(Buffer.from(name)))}.json`);
  }

  async #read(path: string): Promise<ImageRecord | undefined> {
    // an empty or truncated record counts as absent. A power failure may leave one if records are not durable
    return objectIn((await readFile(path, 'utf8').catch(undefinedIfMissing)) ?? '') as ImageRecord | undefined;
  }

  get(name: string): Promise<ImageRecord | undefined> {
    return this.#read(this.#path(name));
  }

  async list(): Promise<ImageRecord[]> {
    const { mtimeNs } = await stat(this.#folder, { bigint: true });
    if (this.#known?.changedNs === mtimeNs) return [...this.#known.records];
    const isSettled = systemClock.nowMs() - Number(mtimeNs / 1_000_000n) > sameTimeMs;
    const files = (await readdir(this.#folder)).filter((file) => file.endsWith('.json'));
    const read = await Promise.all(files.sort().map((file) => this.#read(join(this.#folder, file))));
    const records = read.filter((record) => record !== undefined);
    this.#known = isSettled ? { records, changedNs: mtimeNs } : undefined;
    return [...records];
  }

  put(record: ImageRecord): Promise<void> {
    return writeWhole(this.#path(record.name), JSON.stringify(record), { mode: 0o644, isDurable: this.#isDurable });
  }

  remove(name: string): Promise<void> {
    return rm(this.#path(name), { force: true });
  }
}
