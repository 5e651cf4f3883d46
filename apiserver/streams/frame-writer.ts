import { Writable } from 'node:stream';

/** Returns the size of the server's WebSocket frame at the start of `bytes`, or 0 if its header is incomplete. */
function frameBytes(bytes: Buffer): number {
  if (bytes.length < 2) return 0;
  const length = bytes.readUInt8(1) & 0x7f;
  if (length < 126) return 2 + length;
  if (length === 126) return bytes.length < 4 ? 0 : 4 + bytes.readUInt16BE(2);
  return bytes.length < 10 ? 0 : 10 + Number(bytes.readBigUInt64BE(2));
}

/**
 * Writes a server's WebSocket frames to `client` so that no two share a TLS record. Older Python clients poll the TCP
 * socket before each frame, so they would see the second frame of a record only when more output arrives.
 */
export function frameWriter(client: Writable): Writable {
  let unsent: Buffer = Buffer.alloc(0);
  let frameBytesLeft = 0;
  const flush = (done: () => void): void => {
    frameBytesLeft ||= frameBytes(unsent);
    const part = unsent.subarray(0, frameBytesLeft);
    if (part.length === 0 || !client.writable) return done();
    unsent = unsent.subarray(part.length);
    frameBytesLeft -= part.length;
    // wait for each write, because a socket merges queued ones
    client.write(part, () => flush(done));
  };
  return new Writable({
    write(chunk: Buffer, _encoding, done) {
      if (client.writable) unsent = unsent.length === 0 ? chunk : Buffer.concat([unsent, chunk]);
      flush(done);
    },
  }).once('finish', () => client.end());
}
