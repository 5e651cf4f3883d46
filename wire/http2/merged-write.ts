import type { Socket } from 'node:net';

const bufferBytes = 1280 * 1024;
const bytesMin = 32 * 1024;
const keptMax = 4;
const free: Buffer[] = [];

/**
 * Joins the parts in a reusable buffer, and writes it to a TLS socket. Otherwise Node.js would allocate a new buffer
 * for each write, and a large list response would spend a third of its time in garbage collection. Returns false
 * without writing if the total size is too small or too large, or if the connection still has unwritten data.
 */
export function writeMerged(socket: Socket, parts: readonly Buffer[], bytes: number): boolean {
  // skip sockets with unwritten data, so that a slow reader occupies at most one buffer
  if (bytes < bytesMin || bytes > bufferBytes || socket.writableLength > 0) return false;
  const buffer = free.pop() ?? Buffer.allocUnsafeSlow(bufferBytes);
  let at = 0;
  for (const part of parts) {
    buffer.set(part, at);
    at += part.length;
  }
  // when the callback runs, the data is encrypted or the connection is closed, so the buffer can be reused
  socket.write(buffer.subarray(0, at), () => {
    if (free.length < keptMax) free.push(buffer);
  });
  return true;
}
