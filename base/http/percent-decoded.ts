/** Decodes percent-encoding. If any escape is malformed or not UTF-8, returns the whole text unchanged. */
export function percentDecoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
