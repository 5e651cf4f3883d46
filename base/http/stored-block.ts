/** Wraps the bytes in an uncompressed DEFLATE block (RFC 1951), which holds at most 64 KiB. */
export function storedBlock(bytes: Uint8Array): Buffer {
  const head = Buffer.alloc(5);
  head.writeUInt16LE(bytes.length, 1);
  head.writeUInt16LE(~bytes.length & 0xffff, 3);
  return Buffer.concat([head, bytes]);
}
