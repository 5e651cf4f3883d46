/** each warning is truncated to this length if all warnings together exceed `totalLengthMax` */
const textLengthMax = 256;
const totalLengthMax = 4 * 1024;

/**
 * Converts any string to a valid header value for Node: one line, with each UTF-8 byte as a latin1 character.
 * An invalid value would make Node throw while it sends the response, after the request has taken effect.
 */
const headerText = (text: string): string =>
  /^[\x20-\x7e]*$/.test(text) ? text : Buffer.from(text.replaceAll(/\p{Cc}+/gu, ' '), 'utf8').toString('latin1');

function header(text: string): string {
  const line = headerText(text);
  return `299 - "${line.replaceAll('\\', '\\\\').replaceAll('"', '\\"')}"`;
}

/** Returns the values of `Warning` headers (RFC 7234), truncated because clients and proxies limit header sizes. */
export function warningHeaders(texts: Iterable<string>): string[] {
  const runes = [...texts].map((text) => Array.from(text));
  const total = runes.reduce((sum, { length }) => sum + length, 0);
  if (total <= totalLengthMax) return runes.map((text) => header(text.join('')));
  const headers: string[] = [];
  let length = 0;
  for (const text of runes) {
    if (length >= totalLengthMax) break;
    const cut = text.slice(0, textLengthMax);
    length += cut.length;
    headers.push(header(cut.join('')));
  }
  return headers;
}
