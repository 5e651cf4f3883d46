import { constants, crc32, deflateRaw } from 'node:zlib';

const header = Buffer.from([0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff]);
/** An empty block, at which Go's reader hands out what it has read. zlib ends flushed data with the same. */
const flush = Buffer.from([0, 0, 0, 0xff, 0xff]);
/** An empty last block. Go's reader waits for the next file before it hands out data that comes with the end. */
const end = Buffer.from([1, 0, 0, 0xff, 0xff]);
const trailerBytes = 8;
/** shorter chunks are not worth a compressor */
const compressedMin = 4 * 1024;

/** Node.js 20.15 and 22.2 have the checksum. */
export const canGzipChunks = typeof crc32 === 'function';

/** The block of RFC 1951 that holds bytes as they are; one holds at most 64 KiB. */
function storedBlock(bytes: Uint8Array): Buffer {
  const head = Buffer.alloc(5);
  head.writeUInt16LE(bytes.length, 1);
  head.writeUInt16LE(~bytes.length & 0xffff, 3);
  return Buffer.concat([head, bytes]);
}

/**
 * Makes a gzip file of its own of each chunk, as kube-apiserver does: the client can read it at once, and nothing stays
 * in memory.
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
