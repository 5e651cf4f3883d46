/** Matches an http or https URL, and captures the scheme, the host with its port, and the path. */
const http = /^(https?):\/\/(?:[^/?#@]*@)?([^/?#]*)([^?#]*)/i;
const hostAndPort = /^(?:\[[^[\]]*\]|[^:[\]]*):\d*$/;
const unix = /^unixs?:/i;

/**
 * Parses a member's URL as etcd does (`types.NewURLs`). It must have a port and no path. Its scheme is lowercased.
 * A Unix socket is written as `unix:///run/s.sock`, or as `unixs:///run/s.sock` for TLS. For an invalid URL, throws an
 * Error with etcd's message.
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

/** Parses URLs and drops duplicates. */
export const readUrls = (texts: readonly string[]): string[] => [...new Set(texts.map(readUrl))];
