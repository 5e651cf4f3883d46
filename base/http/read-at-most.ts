/** Reads a whole response. Throws once it exceeds `bytesMax`, so that a server cannot exhaust our memory. */
export async function readAtMost(
  body: AsyncIterable<Uint8Array>,
  bytesMax: number,
  tooLong: (bytesMax: number) => Error,
): Promise<Buffer> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of body) {
    bytes += chunk.length;
    if (bytes > bytesMax) throw tooLong(bytesMax);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks, bytes);
}
