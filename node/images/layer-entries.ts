import type { AsRoot } from '../namespaces/as-root-of-user.ts';
import { ImageError } from './image-error.ts';
import { blockBytes, encodeHeader, endOfArchive, type TarHeader } from './tar-format.ts';
import { TarParser } from './tar-parser.ts';

export interface LayerRules {
  /**
   * The prefix of overlayfs's extended attributes. It is `user` for mounts without root privileges on the host. With
   * `user`, device files are skipped, because only the host's root can create them.
   */
  readonly overlayAttributes: 'trusted' | 'user';
  /** If false, all files belong to the current user, and folders stay writable for their owner. */
  readonly keepsOwnership: boolean;
  /** Runs `tar` and `rm` as root of a user namespace. */
  readonly asRoot?: AsRoot;
  readonly unpackedBytesMax: number;
  readonly entriesMax: number;
}

/** A hard link whose target is in a lower layer. */
export interface LowerLink {
  readonly path: string;
  readonly original: string;
}

const whiteoutPrefix = '.wh.';
const opaqueMark = '.wh..wh..opq';
const noAttributes: ReadonlyMap<string, string> = new Map();
/** The minimum disk space that a file uses. */
export const fileBytesMin = 4096;
/** The maximum number of symbolic links in a path, as in Linux. */
export const linksMax = 40;
/** Limits the number of hard links to lower layers, because each linked file is copied by its own child process. */
const lowerLinksMax = 10_000;
const pathBytesMax = 4096;

type Folder = Pick<TarHeader, 'mode' | 'uid' | 'gid' | 'mtime' | 'attributes'>;
const undeclaredFolder: Folder = { mode: 0o755, uid: 0, gid: 0, mtime: 0, attributes: noAttributes };

const asText = (path: string): string => Buffer.from(path, 'latin1').toString();

/** Returns a clean relative path: `/usr//./bin/` → `usr/bin`. It is empty for the layer's root folder. */
function insideLayer(path: string): string {
  const parts = path.split('/').filter((part) => part !== '' && part !== '.');
  if (parts.includes('..')) throw new ImageError('invalid', `a path in the layer leads out of it: ${path}`);
  return parts.join('/');
}

/** `usr/lib/x` → `usr`, `usr/lib` */
export const parentsOf = (path: string): string[] => [...path.matchAll(/\//g)].map(({ index }) => path.slice(0, index));

/**
 * Turns a layer's tar stream into one that `tar` can unpack to a lower directory of overlayfs:
 *
 *     etc/.wh.motd          →  etc/motd, a character device 0/0
 *     opt/.wh..wh..opq      →  opt/ again, with the attribute overlay.opaque=y
 *
 * A whiteout affects only lower layers, wherever it is in the archive (OCI image-spec, layer.md). So a folder with the
 * same path as a whiteout becomes opaque, and a file with that path replaces the whiteout. This class writes every
 * header itself, so `tar` gets only checked headers: each entry comes after its parent folders, and no path leads
 * through a symbolic link.
 */
export class LayerEntries {
  readonly #rules: LayerRules;
  readonly #parser = new TarParser({
    entry: (header) => this.#header(header),
    content: (part) => void (this.#keepsContent && this.#out.push(part)),
  });
  #out: Buffer[] = [];
  #keepsContent = false;
  /** the entries seen so far, by path. The value is a folder's metadata, or undefined for any other entry */
  readonly #seen = new Map<string, Folder | undefined>();
  /** the targets of symbolic links */
  readonly #links = new Map<string, string>();
  /** hard links to files of lower layers: the link's path → the file's path */
  readonly #lowerLinks = new Map<string, string>();
  readonly #undeclared = new Set<string>();
  readonly #skipped = new Set<string>();
  readonly #whiteouts = new Set<string>();
  readonly #opaque = new Set<string>();
  #unpackedBytes = 0;
  #entries = 0;
  #hasLostOwners = false;

  constructor(rules: LayerRules) {
    this.#rules = rules;
  }

  /** The estimated disk space of the unpacked layer. */
  get unpackedBytes(): number {
    return this.#unpackedBytes;
  }

  /** True if an entry lost its owner, group or file capabilities because `keepsOwnership` is false. */
  get hasLostOwners(): boolean {
    return this.#hasLostOwners;
  }

  /** The parent folders that the layer's archive implies but has no entry for. */
  get undeclared(): string[] {
    return [...this.#undeclared].map(asText);
  }

  /**
   * The hard links to files of lower layers. These links are not in the output archive. A link is not listed if a later
   * entry has replaced its parent folder.
   */
  get lowerLinks(): LowerLink[] {
    return [...this.#lowerLinks]
      .filter(([path]) => parentsOf(path).every((parent) => this.#seen.get(parent) !== undefined))
      .map(([path, original]) => ({ path: asText(path), original: asText(original) }));
  }

  /** Consumes a chunk of the layer's tar stream, and returns the next part of the output. */
  push(chunk: Buffer): Buffer[] {
    this.#parser.push(chunk);
    const out = this.#out;
    this.#out = [];
    return out;
  }

  end(): Buffer[] {
    this.#parser.end();
    // tar sets a folder's time when it leaves the folder, but a later entry may have changed that time
    for (const [path, folder] of this.#seen) if (folder !== undefined) this.#folder(path, folder, this.#out);
    return [...this.#out, endOfArchive];
  }

  #header(header: TarHeader): void {
    this.#count(header.path, header.size);
    if (!this.#rules.keepsOwnership)
      this.#hasLostOwners ||= header.uid !== 0 || header.gid !== 0 || header.attributes.has('security.capability');
    this.#keepsContent = this.#entry(header, this.#out);
  }

  #count(path: string, size: number): void {
    this.#unpackedBytes += Math.ceil(size / fileBytesMin) * fileBytesMin + (size === 0 ? blockBytes : 0);
    const { unpackedBytesMax, entriesMax } = this.#rules;
    if (this.#unpackedBytes > unpackedBytesMax) {
      throw new ImageError('too-large', `the layer unpacks to more than ${unpackedBytesMax} bytes (at ${path})`);
    }
    if (++this.#entries > entriesMax) throw new ImageError('too-large', `the layer has more than ${entriesMax} files`);
  }

  /** Resolves symlinks in a path's parent folders. It sees only this layer, and treats the layer as `/`. */
  #resolved(text: string): string {
    const ahead = insideLayer(text).split('/');
    let parts: string[] = [];
    for (let links = 0; ahead.length > 1;) {
      const part = ahead.shift() ?? '';
      if (part === '..') parts.pop();
      if (part === '' || part === '.' || part === '..') continue;
      const passed = [...parts, part].join('/');
      if (passed.length > pathBytesMax)
        throw new ImageError('invalid', `a path in the layer is too long: ${text.slice(0, 100)}`);
      const target = this.#links.get(passed);
      if (target === undefined) {
        parts.push(part);
        continue;
      }
      if (++links > linksMax) throw new ImageError('invalid', `too many symbolic links in the layer's path ${text}`);
      if (target.startsWith('/')) parts = [];
      ahead.unshift(...target.split('/'));
    }
    return [...parts, ...ahead].join('/');
  }

  /** Adds the missing folders of a path. */
  #addParents(path: string, out: Buffer[]): void {
    for (const parent of parentsOf(path)) {
      if (this.#seen.get(parent) !== undefined) continue;
      if (this.#seen.has(parent)) throw new ImageError('invalid', `the layer has ${path} below a file`);
      this.#count(parent, 0);
      this.#undeclared.add(parent);
      this.#folder(parent, undeclaredFolder, out);
    }
  }

  /** Converts one entry's header. Returns true if the entry's content must be copied to the output. */
  #entry(header: TarHeader, out: Buffer[]): boolean {
    const { type } = header;
    const path = this.#resolved(header.path);
    const name = path.slice(path.lastIndexOf('/') + 1);
    if (name.startsWith(whiteoutPrefix)) {
      this.#whiteout(path, name, out);
      return false;
    }
    if (!'0123456'.includes(type)) {
      throw new ImageError('invalid', `the layer has a file of an unknown kind (${type}): ${header.path}`);
    }
    const original = type === '1' ? this.#resolved(header.linkPath) : undefined;
    const isDevice = type === '3' || type === '4' || (original !== undefined && this.#skipped.has(original));
    if (isDevice && this.#rules.overlayAttributes !== 'trusted') {
      this.#skipped.add(path);
      return false;
    }
    const lower = original !== undefined && this.#seen.has(original) ? this.#lowerLinks.get(original) : original;
    this.#lowerLinks.delete(path);
    this.#addParents(path, out);
    this.#undeclared.delete(path);
    const target = type === '2' ? header.linkPath : original === undefined ? undefined : this.#links.get(original);
    if (target === undefined) this.#links.delete(path);
    else this.#links.set(path, target);
    if (type === '5') {
      this.#folder(path, header, out);
      return false;
    }
    if (path === '') throw new ImageError('invalid', 'the layer replaces its root folder with a file');
    this.#seen.set(path, undefined);
    if (lower !== undefined) {
      if (this.#lowerLinks.set(path, lower).size <= lowerLinksMax) return false;
      throw new ImageError('too-large', `the layer has more than ${lowerLinksMax} hard links to lower layers`);
    }
    const linkPath = original === undefined ? (target ?? '') : `./${original}`;
    out.push(...encodeHeader({ ...header, path: `./${path}`, linkPath, attributes: this.#attributes(header) }));
    return true;
  }

  /** Keeps only `security.capability`. Otherwise a layer could set overlayfs attributes that refer to other layers. */
  #attributes({ type, attributes }: TarHeader): ReadonlyMap<string, string> {
    if (attributes.size === 0 || type !== '0' || !this.#rules.keepsOwnership) return noAttributes;
    const capability = attributes.get('security.capability');
    return capability === undefined ? noAttributes : new Map([['security.capability', capability]]);
  }

  #whiteout(path: string, name: string, out: Buffer[]): void {
    const parent = path.slice(0, Math.max(0, path.length - name.length - 1));
    // a file or a whiteout already hides everything below it
    const hides = (each: string): boolean =>
      this.#seen.get(each) === undefined && (this.#seen.has(each) || this.#whiteouts.has(each));
    if (parentsOf(path).some(hides)) return;
    this.#addParents(path, out);
    if (name === opaqueMark) {
      this.#makeOpaque(parent, out);
      return;
    }
    // overlayfs does not need AUFS' other markers
    if (name.startsWith('.wh..wh.')) return;
    const hidden = name.slice(whiteoutPrefix.length);
    if (hidden === '' || hidden === '.' || hidden === '..')
      throw new ImageError('invalid', `malformed whiteout in the layer: ${path}`);
    const target = parent === '' ? hidden : `${parent}/${hidden}`;
    if (this.#seen.has(target)) {
      if (this.#seen.get(target) !== undefined) this.#makeOpaque(target, out);
      return;
    }
    if (this.#whiteouts.has(target)) return;
    this.#whiteouts.add(target);
    const device = {
      type: '3',
      mode: 0,
      uid: 0,
      gid: 0,
      size: 0,
      mtime: 0,
      linkPath: '',
      deviceMajor: 0,
      deviceMinor: 0,
    };
    out.push(...encodeHeader({ ...device, path: `./${target}`, attributes: noAttributes }));
  }

  #makeOpaque(path: string, out: Buffer[]): void {
    if (this.#opaque.has(path)) return;
    this.#opaque.add(path);
    // only the layer's root folder can be missing from `#seen`
    this.#folder(path, this.#seen.get(path) ?? undeclaredFolder, out);
  }

  #folder(path: string, { mode, uid, gid, mtime }: Folder, out: Buffer[]): void {
    const { keepsOwnership, overlayAttributes } = this.#rules;
    const folder: Folder = { mode: keepsOwnership ? mode : mode | 0o700, uid, gid, mtime, attributes: noAttributes };
    this.#seen.set(path, folder);
    const isOpaque = this.#opaque.has(path) || this.#whiteouts.has(path);
    const attributes = isOpaque ? new Map([[`${overlayAttributes}.overlay.opaque`, 'y']]) : noAttributes;
    const plain = { type: '5', size: 0, linkPath: '', deviceMajor: 0, deviceMinor: 0 };
    out.push(...encodeHeader({ ...folder, ...plain, path: path === '' ? './' : `./${path}/`, attributes }));
  }
}
