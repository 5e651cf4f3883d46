/** Returns the first `lengthMax` UTF-16 units of a text, or one fewer if the cut would split a surrogate pair. */
export const truncated = (text: string, lengthMax: number): string =>
  text.slice(0, (text.codePointAt(lengthMax - 1) ?? 0) > 0xffff ? lengthMax - 1 : lengthMax);

/** Returns as many whole characters of a text as fit into `bytesMax` bytes of UTF-8. */
export function truncatedToBytes(text: string, bytesMax: number): string {
  if (text.length * 3 <= bytesMax) return text; // a UTF-16 unit takes at most three bytes
  return text.slice(0, new TextEncoder().encodeInto(text, new Uint8Array(bytesMax)).read);
}
