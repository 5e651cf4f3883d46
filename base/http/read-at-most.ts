/** Reads a whole answer. Throws the error once it is longer, because nobody controls what another server sends. */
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
