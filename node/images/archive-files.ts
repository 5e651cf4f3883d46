import { randomBytes } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { open, rm, stat, type FileHandle } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { asDecompressionError, decompressed } from './decompress.ts';
import { ImageError } from './image-error.ts';
import { documentBytesMax } from './manifest.ts';
import { TarParser } from './tar-parser.ts';

/** The files of an image archive or folder. */
export interface ArchiveFiles {
  /** the archive's name in messages */
  readonly fileName: string;
  open(path: string): Promise<Readable>;
  /** returns undefined if the file is absent */
  read(path: string): Promise<Buffer | undefined>;
  close(): Promise<void>;
}

const entriesMax = 100_000;
const linksMax = 10;
/** How many bytes of a layer to read at once. */
const readBytes = 1024 * 1024;

const clean = (path: string): string => join('/', path).slice(1);

/** The location of a file's content. */
interface Extent {
  readonly file: string;
  readonly start: number;
  readonly size: number;
}

const streamOf = ({ file, start, size }: Extent): Readable =>
  size === 0 ? Readable.from([]) : createReadStream(file, { start, end: start + size - 1, highWaterMark: readBytes });

abstract class Files implements ArchiveFiles {
  readonly fileName: string;

  constructor(path: string) {
    this.fileName = basename(path);
  }

  protected abstract locate(path: string): Promise<Extent | undefined>;
  abstract close(): Promise<void>;

  async open(path: string): Promise<Readable> {
    const located = await this.locate(path);
    if (located === undefined) throw new ImageError('not-found', `the archive lacks ${path}`);
    return streamOf(located);
  }

  async read(path: string): Promise<Buffer | undefined> {
    const located = await this.locate(path);
    if (located === undefined) return undefined;
    if (located.size > documentBytesMax)
      throw new ImageError('too-large', `${path} in the archive has ${located.size} bytes`);
    return buffer(streamOf(located));
  }
}

class FolderFiles extends Files {
  readonly #folder: string;

  constructor(folder: string) {
    super(folder);
    this.#folder = folder;
  }

  protected async locate(path: string): Promise<Extent | undefined> {
    const file = join(this.#folder, clean(path));
    const found = await stat(file).catch(() => undefined);
    return found?.isFile() === true ? { file, start: 0, size: found.size } : undefined;
  }

  async close(): Promise<void> {}
}

/**
 * Unpacks all entries of a tar archive into a single file, and remembers the offset of each.
 * Entry names never become paths on disk, so path traversal is impossible, and no file is created per entry.
 * The file is deleted while it is open, so a killed process leaves nothing behind.
 */
class UnpackedFiles extends Files {
  readonly #file: FileHandle;
  readonly #extents = new Map<string, Omit<Extent, 'file'>>();
  readonly #links = new Map<string, string>();

  constructor(path: string, file: FileHandle) {
    super(path);
    this.#file = file;
  }

  async unpack(source: Readable): Promise<void> {
    const parts: Buffer[] = [];
    let entries = 0;
    let start = 0;
    let left = 0;
    const parser = new TarParser({
      entry: ({ path, type, size, linkPath }) => {
        if (++entries > entriesMax) throw new ImageError('too-large', `the archive has more than ${entriesMax} files`);
        const name = clean(path);
        // older versions of Docker store a repeated layer as a symlink, whose target is relative to its folder
        if (type === '2') this.#links.set(name, clean(join('/', name, '..', linkPath)));
        if (type === '1') this.#links.set(name, clean(linkPath));
        left = type === '0' ? size : 0;
        if (type === '0') this.#extents.set(name, { start, size });
        start += left;
      },
      content: (part) => {
        const bytes = part.subarray(0, left);
        left -= bytes.length;
        if (bytes.length > 0) parts.push(bytes);
      },
    });
    try {
      for await (const chunk of await decompressed(source)) {
        parser.push(chunk as Buffer);
        if (parts.length > 0) await this.#file.writeFile(Buffer.concat(parts.splice(0)));
      }
      parser.end();
      if (entries === 0) throw new ImageError('invalid', 'the archive is empty');
    } finally {
      source.destroy();
    }
  }

  protected async locate(path: string): Promise<Extent | undefined> {
    let name = clean(path);
    for (let i = 0; i < linksMax; i++) name = this.#links.get(name) ?? name;
    const extent = this.#extents.get(name);
    // each stream opens the file anew, because a destroyed stream closes its descriptor
    return extent && { file: `/proc/self/fd/${this.#file.fd}`, ...extent };
  }

  close(): Promise<void> {
    return this.#file.close();
  }
}

/** Opens a folder or an archive. An archive is unpacked below `workFolder`, and `close` deletes the unpacked copy. */
export async function openArchive(
  source: string | Readable,
  workFolder: string,
  streamName = 'image',
): Promise<ArchiveFiles> {
  return typeof source === 'string' ? openPath(source, workFolder) : unpacked(streamName, source, workFolder);
}

async function openPath(path: string, workFolder: string): Promise<ArchiveFiles> {
  const found = await stat(path).catch((error: NodeJS.ErrnoException) => {
    throw error.code === 'ENOENT' ? new ImageError('not-found', `no such file: ${path}`) : error;
  });
  if (found.isDirectory()) return new FolderFiles(path);
  const file = await open(path).catch((error: Error) => {
    throw new ImageError('invalid', `cannot read the archive: ${error.message}`, { cause: error });
  });
  try {
    return await unpacked(path, file.createReadStream(), workFolder);
  } finally {
    await file.close();
  }
}

async function unpacked(path: string, source: Readable, workFolder: string): Promise<ArchiveFiles> {
  const temporary = join(workFolder, randomBytes(8).toString('hex'));
  const files = new UnpackedFiles(path, await open(temporary, 'wx'));
  try {
    await rm(temporary, { force: true });
    await files.unpack(source);
    return files;
  } catch (error) {
    await files.close();
    const cause = asDecompressionError(error);
    throw cause instanceof ImageError ? new ImageError(cause.code, `${files.fileName}: ${cause.message}`) : cause;
  }
}
