/** Returns the encoding that the byte order mark (written by Windows editors) indicates, or UTF-8 if there is none. */
function encodingOf(bytes: Uint8Array): string {
  if (bytes[0] === 0xff && bytes[1] === 0xfe) return 'utf-16le';
  if (bytes[0] === 0xfe && bytes[1] === 0xff) return 'utf-16be';
  return 'utf-8';
}

/** Replaces CR LF and CR by LF. All three end a line in YAML 1.2 (section 5.4), but the parser misses a lone CR. */
export const withLineFeeds = (text: string): string => (text.includes('\r') ? text.replace(/\r\n?/g, '\n') : text);

/** Decodes a YAML file or body, removes the byte order mark, and makes LF the only line end. */
export const yamlText = (bytes: Uint8Array): string => withLineFeeds(new TextDecoder(encodingOf(bytes)).decode(bytes));
