import {
  createReadStream,
  createWriteStream,
  existsSync,
  mkdirSync,
  openSync,
  closeSync,
  writeFileSync,
} from 'node:fs';
import { open } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { pipeline as connect } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createGunzip, createGzip } from 'node:zlib';
import { makeFolder } from '../../base/files/make-folder.ts';
import { writeByPart } from '../../base/files/part-file.ts';
import { maybeReadJson } from '../../base/files/read-json.ts';
import { isObject } from '../../base/json-object.ts';
import { UserError, messageOf } from '../../base/user-error.ts';
import type { ClusterConfig } from '../../cluster/files.ts';
import { encodeHeader, endOfArchive, paddingOf } from '../../node/images/tar-format.ts';
import { TarParser } from '../../node/images/tar-parser.ts';

/**
 * A recording is an ordinary .tar.gz archive, so that people can also inspect it without Kuorum:
 *
 *     about.json                               see `RecordingMetadata`
 *     store.db                                 the store with its history, as an etcd snapshot
 *     logs/replica-1.log                       the end of each component's log
 *     logs/deleted-pods.log                    see `deletedPodsPath`
 *     pods/NAMESPACE/POD/CONTAINER.log         the end of each container's log
 *     pods/NAMESPACE/POD/CONTAINER.previous.log  the same for the container's previous run
 */
export interface RecordingMetadata {
  readonly format: 1;
  /** the Kuorum version that wrote the file */
  readonly kuorum: string;
  /** RFC 3339 */
  readonly recordedAt: string;
  readonly cluster: string;
  readonly network: ClusterConfig['network'];
  /** the user's command whose failure triggered the recording */
  readonly command?: string;
  readonly exitCode?: number;
}

export interface RecordedFile {
  readonly path: string;
  readonly content: Buffer | { readonly file: string };
}

/** No valid recording is larger. The limit keeps a damaged or hostile file from filling the disk. */
const unpackedBytesMax = 8 * 1024 ** 3;
const isRecorded = (path: string): boolean =>
  /^(about\.json|store\.db|logs\/[\w.-]+\.log|pods(\/[\w.-]+){2}\/[\w.-]+\.log)$/.test(path) && !path.includes('..');

const headerOf = (path: string, size: number, mtime: number): Buffer[] =>
  encodeHeader({
    path,
    size,
    mtime,
    type: '0',
    mode: 0o600,
    uid: 0,
    gid: 0,
    linkPath: '',
    deviceMajor: 0,
    deviceMinor: 0,
    attributes: new Map(),
  });

async function* blocksOf(files: Iterable<RecordedFile>, mtime: number): AsyncGenerator<Buffer> {
  for (const { path, content } of files) {
    if (Buffer.isBuffer(content)) {
      yield* [...headerOf(path, content.length, mtime), content, Buffer.alloc(paddingOf(content.length))];
      continue;
    }
    const handle = await open(content.file);
    try {
      const { size } = await handle.stat();
      yield* headerOf(path, size, mtime);
      // read only the `size` bytes that the header announces, even if the file grows meanwhile
      if (size > 0) yield* handle.createReadStream({ end: size - 1, autoClose: false }) as AsyncIterable<Buffer>;
      yield Buffer.alloc(paddingOf(size));
    } finally {
      await handle.close();
    }
  }
  yield endOfArchive;
}

/** Writes the file completely or not at all. It contains the cluster's Secrets, so only its owner may read it. */
export async function writeRecording(file: string, files: Iterable<RecordedFile>, nowMs: number): Promise<void> {
  await makeFolder(dirname(file));
  await writeByPart(file, (part) =>
    pipeline(
      blocksOf(files, Math.floor(nowMs / 1000)),
      createGzip(),
      createWriteStream(part, { mode: 0o600, flush: true }),
    ),
  );
}

class Unpacker {
  readonly #folder: string;
  #target: number | undefined;
  #left = 0;
  #bytes = 0;

  constructor(folder: string) {
    this.#folder = folder;
  }

  entry({ path: written, size, type }: { readonly path: string; readonly size: number; readonly type: string }): void {
    this.close();
    // `tar czf FILE .` adds folders and "./", if someone repacks a recording without a confidential log
    if (type === '5') return;
    const path = written.replace(/^\.\//, '');
    if (type !== '0' || !isRecorded(path)) throw new Error(`unexpected entry ${JSON.stringify(path)}`);
    this.#bytes += size;
    if (this.#bytes > unpackedBytesMax) throw new Error(`it has more than ${unpackedBytesMax} bytes`);
    const target = join(this.#folder, path);
    mkdirSync(dirname(target), { recursive: true, mode: 0o700 });
    this.#target = openSync(target, 'wx', 0o600);
    this.#left = size;
  }

  /** Writes a chunk of the current file. Drops the tar padding at the end, which is not part of the file. */
  content(part: Buffer): void {
    const own = part.subarray(0, this.#left);
    this.#left -= own.length;
    if (this.#target !== undefined && own.length > 0) writeFileSync(this.#target, own);
  }

  close(): void {
    if (this.#target !== undefined) closeSync(this.#target);
    this.#target = undefined;
  }
}

function readMetadata(folder: string): RecordingMetadata {
  const about = maybeReadJson(join(folder, 'about.json')) as Partial<RecordingMetadata> | null | undefined;
  if (about?.format !== 1 || typeof about.cluster !== 'string' || !isObject(about.network)) {
    throw new Error('about.json is not valid JSON with `format: 1`, `cluster` and `network`');
  }
  return about as RecordingMetadata;
}

/** Unpacks a recording into an empty folder. Throws a UserError if the file is not a recording. */
export async function unpackRecording(file: string, folder: string): Promise<RecordingMetadata> {
  const unpacker = new Unpacker(folder);
  const parser = new TarParser(unpacker);
  try {
    // Iterate outside the pipeline. Inside it, an error of the parser can be replaced by "The operation was aborted"
    const chunks: AsyncIterable<Buffer> = connect(createReadStream(file), createGunzip(), () => {});
    for await (const chunk of chunks) parser.push(chunk);
    parser.end();
    if (!existsSync(join(folder, 'store.db'))) throw new Error('store.db is missing');
    return readMetadata(folder);
  } catch (error) {
    const { code, syscall } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT') throw new UserError(`${file}: no such file`);
    // EEXIST means that the archive has the same path twice
    if (syscall !== undefined && code !== 'EEXIST') {
      throw new UserError(`cannot unpack ${file} into ${folder}: ${messageOf(error)}`, 1, { cause: error });
    }
    throw new UserError(`${file} is not a recording of Kuorum, or is damaged: ${messageOf(error)}`, 1, {
      cause: error,
    });
  } finally {
    unpacker.close();
  }
}
