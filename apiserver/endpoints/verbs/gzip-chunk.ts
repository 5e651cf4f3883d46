import { constants, crc32, deflateRaw } from 'node:zlib';
import { storedBlock } from '../../../base/http/stored-block.ts';

const header = Buffer.from([0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff]);
/** An empty deflate block, as a zlib flush writes. It makes Go's gzip reader return the data before it at once. */
const flush = Buffer.from([0, 0, 0, 0xff, 0xff]);
/**
 * An empty final block.
 * The data must not be in the final block, because Go's reader would hold it back until the next gzip member begins.
 */
const end = Buffer.from([1, 0, 0, 0xff, 0xff]);
const trailerBytes = 8;
/** chunks below this size are not worth compressing */
const compressedMin = 4 * 1024;

/**
 * Compresses a chunk as a complete gzip member, as kube-apiserver does. The client can then decompress it on arrival,
 * and the server keeps no compressor state between chunks.
 */
export function gzipChunk(chunk: Uint8Array): Buffer | Promise<Buffer> {
  const trailer = Buffer.alloc(trailerBytes);
  trailer.writeUInt32LE(crc32(chunk), 0);
  trailer.writeUInt32LE(chunk.length, 4);
  const fileOf = (blocks: Buffer): Buffer => Buffer.concat([header, blocks, end, trailer]);
  if (chunk.length < compressedMin) return fileOf(Buffer.concat([storedBlock(chunk), flush]));
  return new Promise((resolve, reject) => {
    deflateRaw(chunk, { level: 1, finishFlush: constants.Z_SYNC_FLUSH }, (error, blocks) =>
      error === null ? resolve(fileOf(blocks)) : reject(error),
    );
  });
}
