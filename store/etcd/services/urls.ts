/** The parts after the scheme of an http URL: host with port, then a path. */
const http = /^(https?):\/\/(?:[^/?#@]*@)?([^/?#]*)([^?#]*)/i;
const hostAndPort = /^(?:\[[^[\]]*\]|[^:[\]]*):\d*$/;
const unix = /^unixs?:/i;

/**
 * Reads a member's URL like etcd (`types.NewURLs`): it needs a port and no path, and its scheme becomes lower case.
 * Unix sockets are `unix:///run/s.sock`, with TLS `unixs:///run/s.sock`. Throws an Error with etcd's message.
 */
export function readUrl(given: string): string {
  const text = given.trim();
  const scheme = text.slice(0, text.indexOf(':') + 1).toLowerCase();
  const spelled = scheme + text.slice(scheme.length);
  if (unix.test(text)) return spelled;
  const [, , host, path] = http.exec(text) ?? [];
  if (host === undefined) throw new Error(`URL scheme must be http, https, unix, or unixs: ${text}`);
  if (!hostAndPort.test(host)) throw new Error(`URL address does not have the form "host:port": ${text}`);
  if (path !== '') throw new Error(`URL must not contain a path: ${text}`);
  if (!URL.canParse(text)) throw new Error(`invalid URL: ${text}`);
  return spelled;
}

/** Reads URLs and drops duplicates. */
export const readUrls = (texts: readonly string[]): string[] => [...new Set(texts.map(readUrl))];
