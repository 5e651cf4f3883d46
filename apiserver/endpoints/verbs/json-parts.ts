import { Slices } from '../../../base/time/slices.ts';

/** the approximate size of each buffer that `jsonParts` yields */
export const partBytes = 256 * 1024;

/** Writes the strings into one buffer. Joining them first would copy each string twice. */
function bytesOf(texts: readonly string[]): Buffer {
  const bytes = Buffer.allocUnsafe(texts.reduce((sum, text) => sum + Buffer.byteLength(text), 0));
  let at = 0;
  for (const text of texts) at += bytes.write(text, at);
  return bytes;
}

/** Yields the comma-separated JSON of all items, in parts of about `partBytes`. */
export async function* jsonParts<T>(
  items: readonly T[],
  jsonOf: (item: T) => string,
): AsyncGenerator<Buffer, void, void> {
  const slices = new Slices();
  let texts: string[] = [];
  let length = 0;
  for (const [i, item] of items.entries()) {
    const json = jsonOf(item);
    if (i > 0) texts.push(',');
    texts.push(json);
    length += json.length;
    if (length >= partBytes) {
      yield bytesOf(texts);
      texts = [];
      length = 0;
    }
    if (slices.isOver) await slices.next();
  }
  if (length > 0) yield bytesOf(texts);
}
