import { access } from 'node:fs/promises';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { type ArchiveFiles, openArchive } from './archive-files.ts';
import { imagesIn } from './archive-images.ts';
import { ConfigStore } from './config-store.ts';
import { digestOf, isDigest } from './digest.ts';
import { eachAtMost } from './each-at-most.ts';
import { builtInConfig, builtInRegistry, helloImage, isHello, helloName } from './hello/hello-image.ts';
import type { ImageContent } from './image-content.ts';
import { GroupedChanges } from './grouped-changes.ts';
import { ImageError, asImageError, ignoreNoSpace } from './image-error.ts';
import {
  ImageRecords,
  idsIn,
  idsInUse,
  isOvertaken,
  namedImage,
  stampNow,
  type ImageRecord,
  type NamedImage,
} from './image-records.ts';
import { makeStoreFolders, requireStoreFolders } from './images-folder.ts';
import type { LayerRules } from './layer-entries.ts';
import { LayerStore } from './layer-store.ts';
import { removeAbandoned } from './leftovers.ts';
import { withLease } from './lease.ts';
import { parseDescription, requirePlatform, thisPlatform, type ImageConfig, type Platform } from './manifest.ts';
import { pullImage } from './pull-image.ts';
import { nameOf, parseReference, type ImageReference } from './reference.ts';
import { hostsFolders } from './registry/hosts-file.ts';
import { pullThrough } from './registry/pull-through.ts';
import type { PullAuth } from './registry/settings.ts';
import { SharedPulls } from './shared-pulls.ts';
import { findRights, type UnpackRights } from './unpack-rights.ts';

export interface StoredImage extends NamedImage {
  readonly sizeBytes: number;
  /** the layers' folders (overlayfs `lowerdir`), the lowest first, without duplicates, which overlayfs refuses */
  readonly layers: readonly string[];
  readonly config: ImageConfig;
  /** true if a container of any cluster uses the image or its name. Only `list` does this expensive check */
  readonly isInUse?: boolean;
  /** True for `kuorum.dev/hello`. Its containers need this machine's Node.js and tools (see `machineFiles`). */
  readonly isBuiltIn: boolean;
}

export interface ImageStoreOptions {
  /** folders with `hosts.toml` files of registries. The defaults are those of containerd and Docker */
  readonly hostsFolders?: readonly string[];
  readonly platform?: Platform;
  readonly layerRules?: Partial<LayerRules>;
  /**
   * The folder of the node that opens the store.
   * Once that folder is deleted, the node's containers no longer count as users of their images.
   */
  readonly holder?: string;
  /** the node name that the built-in hello image shows on its page; the default is this machine's name */
  readonly nodeName?: string;
  /** For nodes outside this machine's network namespace: the unix socket of a process that pulls images for them. */
  readonly pullsThrough?: string;
}

export interface LoadOptions {
  /** the file that a stream comes from. Images that have only a tag are named after it */
  readonly fileName?: string | undefined;
  /** image names that must keep their present images */
  readonly except?: readonly string[];
}

export interface PullOptions {
  /** Pulls the image even if that replaces one that was loaded from a file. */
  readonly isForced?: boolean;
}

const layersAtOnce = 3;
const defaultRules = { unpackedBytesMax: 64 * 1024 ** 3, entriesMax: 2_000_000 };
/** The most attempts to add an image. An attempt fails if a concurrent removal deletes a layer that it needs. */
const attemptsMax = 5;
/** A download whose file has not changed for this long is considered abandoned. */
const silentMs = 60_000;

function asId(reference: string): string | undefined {
  const id = /^[0-9a-f]{64}$/.test(reference) ? `sha256:${reference}` : reference;
  return isDigest(id) ? id : undefined;
}

/**
 * Stores container images in one folder, which the processes of all of a user's nodes and clusters share.
 * A missing, empty or truncated file affects only the images that it belongs to, and adding them again repairs it.
 */
export class ImageStore {
  readonly folder: string;
  readonly #platform: Platform;
  readonly #configs: ConfigStore;
  readonly #layers: LayerStore;
  readonly #names: ImageRecords;
  readonly #uses: ImageRecords;
  readonly #lease: string;
  /** batches the changes to `#names` and `#uses` */
  readonly #changes: GroupedChanges;
  readonly #hostsFolders: readonly string[];
  readonly #holder: string | undefined;
  readonly #nodeName: string | undefined;
  readonly #pullsThrough: string | undefined;
  readonly #pulls = new SharedPulls<StoredImage>();
  /** False if the user has no ids in /etc/subuid. In that case, containers see all image files as owned by root. */
  readonly keepsOwnership: boolean;

  private constructor(folder: string, rights: UnpackRights, options: ImageStoreOptions) {
    const { platform, layerRules, holder, nodeName, pullsThrough } = options;
    this.folder = folder;
    this.#holder = holder;
    this.#nodeName = nodeName;
    this.#pullsThrough = pullsThrough;
    this.#hostsFolders = options.hostsFolders ?? hostsFolders();
    this.#platform = platform ?? thisPlatform();
    const rules = { ...defaultRules, ...rights, ...layerRules };
    this.keepsOwnership = rules.keepsOwnership;
    this.#configs = new ConfigStore(join(folder, 'blobs'));
    this.#layers = new LayerStore(join(folder, 'layers'), join(folder, 'leases'), rules);
    this.#names = new ImageRecords(join(folder, 'names'), true);
    this.#uses = new ImageRecords(join(folder, 'uses'), false);
    this.#lease = join(folder, 'leases', 'records');
    this.#changes = new GroupedChanges(this.#lease, (found) => this.#detachUnneeded(found));
  }

  static async open(folder: string, options: ImageStoreOptions = {}): Promise<ImageStore> {
    await makeStoreFolders(folder);
    await removeAbandoned(join(folder, 'incoming'));
    const store = new ImageStore(folder, await findRights(), options);
    await store.#layers.removeAbandoned();
    // skip this inside a node's namespaces, where `pullsThrough` is set. Some of the machine's folders are hidden
    // there, so other nodes would look deleted
    if (options.pullsThrough === undefined) await store.#releaseAbandoned();
    return store;
  }

  /**
   * Finds an image by its name, digest (`nginx@sha256:…`) or id. Returns undefined if the image is unknown, and also if
   * a part of the image is missing, so that callers pull it again.
   */
  async resolve(reference: string): Promise<StoredImage | undefined> {
    const records = await this.#names.list();
    const id = this.#idOf(reference, records);
    const parsed = asId(reference) === undefined ? parseReference(reference) : undefined;
    const builtIn = parsed !== undefined && isHello(parsed) ? helloImage(parsed) : undefined;
    const isCurrent = builtIn === undefined || builtIn.id === id;
    const image = id !== undefined && isCurrent ? await this.#image(id, records) : undefined;
    return image ?? (builtIn && this.#add(builtIn));
  }

  async list(): Promise<StoredImage[]> {
    if (this.#holder !== undefined) await requireStoreFolders(this.folder);
    await this.resolve(helloName).catch(ignoreNoSpace); // the list helps to free a full disk
    const records = await this.#names.list();
    const used = idsInUse(await this.#uses.list(), records);
    const images = await Promise.all([...idsIn(records)].map((id) => this.#image(id, records, used)));
    return images.filter((image) => image !== undefined);
  }

  /** Like `resolve`, but also finds a damaged image. */
  async find(reference: string): Promise<NamedImage | undefined> {
    const records = await this.#names.list();
    const id = this.#idOf(reference, records);
    return id === undefined ? undefined : namedImage(id, records);
  }

  /** Returns the damaged images, each with the path of a missing or damaged part. */
  async damaged(): Promise<(NamedImage & { readonly path: string })[]> {
    const records = await this.#names.list();
    const found = [...idsIn(records)].map(async (id) => {
      const path = await this.#damageOf(id);
      return path === undefined ? [] : [{ ...namedImage(id, records), path }];
    });
    return (await Promise.all(found)).flat();
  }

  /**
   * Loads all images from an archive of `docker save` or `podman save`, or from an OCI layout as an archive or folder.
   * Archives may be compressed. If there is only one image, it also gets the name `name`.
   */
  async load(
    source: string | Readable,
    name?: string,
    { fileName, except = [] }: LoadOptions = {},
  ): Promise<StoredImage[]> {
    const stamp = stampNow();
    let files: ArchiveFiles | undefined;
    try {
      files = await openArchive(source, join(this.folder, 'incoming'), fileName);
      const contents = await imagesIn(files, this.#platform);
      const more = name === undefined || contents.length > 1 ? [] : [nameOf(parseReference(name))];
      const loaded: StoredImage[] = [];
      for (const content of contents) {
        const names = [...new Set([...content.names, ...more])].filter((each) => !except.includes(each));
        const image = await this.#add({ ...content, names }, { isLoaded: true, ...stamp });
        loaded.push({ ...image, names: image.names.filter((each) => names.includes(each)) });
      }
      return loaded;
    } catch (error) {
      throw asImageError(error, this.folder);
    } finally {
      await files?.close();
    }
  }

  /**
   * Pulls an image, and downloads only missing layers. Simultaneous pulls of an image with the same credentials share
   * one download. An image that the user loaded from a file is not replaced, unless `isForced` is set.
   */
  async pull(reference: string, auth?: PullAuth, { isForced = false }: PullOptions = {}): Promise<StoredImage> {
    const parsed = parseReference(reference);
    if (parsed.registry === builtInRegistry) return this.#add(helloImage(parsed));
    const loaded = async (): Promise<StoredImage | undefined> =>
      !isForced && (await this.#names.get(nameOf(parsed)))?.isLoaded ? this.resolve(reference) : undefined;
    const pull = async (): Promise<StoredImage> => (await loaded()) ?? this.#pull(parsed, auth);
    return (await loaded()) ?? this.#pulls.run(JSON.stringify([nameOf(parsed), auth, isForced]), pull);
  }

  /** Removes the image with all its names. Its layers stay while other images or containers use them. */
  async remove(reference: string): Promise<void> {
    await this.#changes.run(async () => {
      const records = await this.#names.list();
      const id = this.#idOf(reference, records);
      if (id === undefined) return [];
      for (const { name, image } of records) if (image === id) await this.#names.remove(name);
      return [id];
    });
  }

  /**
   * Removes the unused images that have no name, or with `all` every unused image. Also removes files that interrupted
   * pulls, loads and removals left behind.
   */
  async prune({ all = false } = {}): Promise<NamedImage[]> {
    let pruned: NamedImage[] = [];
    await this.#changes.run(async () => {
      const records = await this.#names.list();
      const used = idsInUse(await this.#uses.list(), records);
      const isUnneeded = ({ id, names }: NamedImage): boolean =>
        !used.has(id) && !names.includes(helloName) && (all || names.length === 0);
      pruned = [...idsIn(records)].map((id) => namedImage(id, records)).filter(isUnneeded);
      const ids = new Set(pruned.map(({ id }) => id));
      for (const { name, image } of records) if (ids.has(image)) await this.#names.remove(name);
      return [...ids];
    });
    const orphans = await withLease(this.#lease, () => this.#detachUnneeded(new Set(), 0));
    for (const deletion of orphans) await deletion();
    await this.#layers.removeInterrupted();
    await removeAbandoned(join(this.folder, 'incoming'), silentMs);
    return pruned;
  }

  /**
   * Keeps an image's layers until `release`, even if the image is removed.
   * Call it before mounting the layers, and pass the container's id as `owner`.
   */
  async use(owner: string, id: string): Promise<void> {
    await this.#changes.run(async () => {
      const image = await this.#image(id, await this.#names.list());
      if (image === undefined) throw new ImageError('not-found', `no image ${id}`);
      await this.#uses.put({ name: owner, image: id, names: image.names, holder: this.#holder });
      return [];
    });
  }

  async release(owner: string): Promise<void> {
    await this.#changes.run(async () => {
      const record = await this.#uses.get(owner);
      await this.#uses.remove(owner);
      return record === undefined ? [] : [record.image];
    });
  }

  /** Returns the disk space of all images. Shared layers count once. */
  async usedBytes(): Promise<number> {
    return (await this.#configs.usedBytes()) + (await this.#layers.usedBytes());
  }

  #idOf(reference: string, records: readonly ImageRecord[]): string | undefined {
    const id = asId(reference);
    if (id !== undefined) return records.find(({ image }) => image === id)?.image;
    const name = nameOf(parseReference(reference));
    return records.find((record) => record.name === name)?.image;
  }

  /** Releases the images of nodes whose folder was deleted. */
  async #releaseAbandoned(): Promise<void> {
    const isGone = (error: NodeJS.ErrnoException): boolean => error.code === 'ENOENT';
    for (const { name, holder } of await this.#uses.list()) {
      if (holder !== undefined && (await access(holder).then(() => false, isGone))) await this.release(name);
    }
  }

  async #damageOf(id: string): Promise<string | undefined> {
    const stored = await this.#configs.get(id);
    return stored === undefined ? this.#configs.fileOf(id) : this.#layers.damageIn(stored.description.diffIds);
  }

  async #image(
    id: string,
    records: readonly ImageRecord[] = [],
    used?: ReadonlySet<string>,
  ): Promise<StoredImage | undefined> {
    const stored = await this.#configs.get(id);
    if (stored === undefined) return undefined;
    const { diffIds, config } = stored.description;
    const stack = await this.#layers.stackOf(diffIds);
    if (stack === undefined) return undefined;
    const { names, digests } = namedImage(id, records);
    const builtIn = builtInConfig(id, config, this.#nodeName);
    return {
      id,
      names,
      digests,
      sizeBytes: [...stack.values()].reduce((sum, size) => sum + size, stored.bytes.length),
      layers: [...stack.keys()].map((diffId) => this.#layers.filesOf(diffId)),
      config: builtIn ?? config,
      ...(used !== undefined && { isInUse: used.has(id) }),
      isBuiltIn: builtIn !== undefined,
    };
  }

  async #pull(reference: ImageReference, auth: PullAuth | undefined): Promise<StoredImage> {
    if (this.#pullsThrough === undefined) {
      const stamp = stampNow();
      return pullImage(reference, auth, {
        folder: this.folder,
        platform: this.#platform,
        hostsFolders: this.#hostsFolders,
        hasLayer: (diffId) => this.#layers.has(diffId),
        configOf: async (name) => {
          const image = await this.find(name);
          if (image === undefined || (await this.#damageOf(image.id)) !== undefined) return undefined;
          return (await this.#configs.get(image.id))?.bytes;
        },
        add: (image) => this.#add(image, stamp),
      });
    }
    const request = { folder: this.folder, reference: nameOf(reference), ...(auth !== undefined && { auth }) };
    const image = await this.resolve(await pullThrough(this.#pullsThrough, request));
    if (image !== undefined) return image;
    throw new ImageError('unavailable', `${request.reference} was removed as soon as it was pulled`);
  }

  async #add(
    { label, names, config, openLayer }: ImageContent,
    origin: Pick<ImageRecord, 'isLoaded' | 'sinceMs'> = {},
  ): Promise<StoredImage> {
    const description = parseDescription(config);
    requirePlatform(description, this.#platform, label);
    const id = digestOf(config);
    for (let attempt = 1; attempt <= attemptsMax; attempt++) {
      const layers = new Map(description.diffIds.map((diffId, index) => [diffId, index]));
      await eachAtMost(layersAtOnce, layers, ([diffId, index]) =>
        this.#layers.ensure(diffId, `layer ${index + 1} of ${label}`, () => openLayer(index)),
      );
      await this.#layers.ensureCopies(description.diffIds);
      let image: StoredImage | undefined;
      await this.#changes.run(async () => {
        const before = await this.#names.list();
        await this.#configs.put(id, config);
        if ((await this.#image(id)) === undefined) return [];
        const free = names.filter((name) => !isOvertaken({ name, image: id, ...origin }, before));
        // an image without a name is recorded under its id, so that it can still be found
        const wanted = free.length === 0 ? [id] : free;
        // a known name gets a newer stamp too, or a slower pull of another image would take the name
        const isKnown = ({ image, isLoaded, sinceMs = 0 }: ImageRecord): boolean =>
          image === id && isLoaded === origin.isLoaded && sinceMs >= (origin.sinceMs ?? 0);
        const known = new Set(before.filter(isKnown).map(({ name }) => name));
        for (const name of wanted) if (!known.has(name)) await this.#names.put({ name, image: id, ...origin });
        image = await this.#image(id, await this.#names.list());
        return before
          .filter((record) => wanted.includes(record.name) && record.image !== id)
          .map((record) => record.image);
      });
      if (image !== undefined) return image;
    }
    throw new ImageError('unavailable', `${label}: its layers kept being removed while it was being added`);
  }

  async #detachUnneeded(candidates: ReadonlySet<string>, orphanAgeMs?: number): Promise<(() => Promise<void>)[]> {
    const uses = await this.#uses.list();
    const needed = idsIn([...(await this.#names.list()), ...uses]);
    const unneeded = [...candidates].filter((id) => !needed.has(id));
    // if some needed layers are unknown, keep all layers until a later prune
    const { diffIds: neededLayers, areKnown } = await this.#configs.layersOf(needed, idsIn(uses));
    const deletions: (() => Promise<void>)[] = [];
    const { diffIds } = await this.#configs.layersOf(unneeded);
    const unneededLayers = new Set([...diffIds, ...(await this.#layers.old(orphanAgeMs))]);
    for (const diffId of unneededLayers) {
      if (areKnown && !neededLayers.has(diffId)) deletions.push(await this.#layers.takeAway(diffId));
    }
    for (const id of unneeded) await this.#configs.remove(id);
    return deletions;
  }
}
