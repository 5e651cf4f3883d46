import { PassThrough, pipeline, type Readable, type Transform } from 'node:stream';
import { createGunzip, createZstdDecompress } from 'node:zlib';
import { ImageError } from './image-error.ts';

/** Chunks are large, because on a busy machine each chunk must wait for a free CPU. */
const chunkSize = 1024 * 1024;

type Compression = 'gzip' | 'zstd' | 'none';

/** Formats that we cannot read, by their first bytes in hex. */
const unsupported = { xz: /^fd377a585a00/, bzip2: /^425a683.314159265359/, lz4: /^04224d18/, zip: /^504b0304/ };
const magicBytesMax = 10;

/** Detects the compression format from the first bytes, because media types are often wrong. */
function compressionOf(start: Buffer): Compression {
  for (const [name, magic] of Object.entries(unsupported)) {
    if (!magic.test(start.toString('hex', 0, magicBytesMax))) continue;
    throw new ImageError('invalid', `${name} compression is not supported; use a plain tar archive, gzip or zstd`);
  }
  if (start[0] === 0x1f && start[1] === 0x8b) return 'gzip';
  const magic = start.length < 4 ? 0 : start.readUInt32LE(0);
  // a skippable frame may come first (RFC 8878, section 3.1.2)
  return magic === 0xfd2fb528 || (magic & 0xfffffff0) >>> 0 === 0x184d2a50 ? 'zstd' : 'none';
}

function decompressorFor(compression: Compression): Transform {
  if (compression === 'gzip') return createGunzip({ chunkSize });
  return compression === 'zstd' ? createZstdDecompress({ chunkSize }) : new PassThrough();
}

async function* chained(first: readonly Buffer[], rest: AsyncIterator<Buffer>): AsyncGenerator<Buffer> {
  yield* first;
  for (let next = await rest.next(); next.done !== true; next = await rest.next()) yield next.value;
}

/**
 * The content of a stream that may be compressed with gzip or zstd.
 * Errors of the source are forwarded to the returned stream.
 */
export async function decompressed(source: Readable): Promise<Readable> {
  const chunks = source[Symbol.asyncIterator]() as AsyncIterator<Buffer>;
  const first: Buffer[] = [];
  let length = 0;
  while (length < magicBytesMax) {
    const next = await chunks.next();
    if (next.done === true) break;
    first.push(next.value);
    length += next.value.length;
  }
  const out = decompressorFor(compressionOf(Buffer.concat(first)));
  pipeline(chained(first, chunks), out, (error) => {
    if (error && !out.destroyed) out.destroy(error);
  });
  return out;
}

/** Converts an error caused by damaged data to one that users understand. */
export function asDecompressionError(error: unknown): unknown {
  const { code, message } = error as { code?: unknown; message: string };
  if (code === 'ZSTD_error_frameParameter_windowTooLarge')
    return new ImageError(
      'too-large',
      'zstd data that needs over 128 MiB of memory to decompress; compress it without --long',
    );
  const isOfData = typeof code === 'string' && /^(Z_|ZSTD_)/.test(code);
  return isOfData ? new ImageError('invalid', `damaged compressed data: ${message}`, { cause: error }) : error;
}
