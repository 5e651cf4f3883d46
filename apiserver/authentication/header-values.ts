import { memoizedByObject } from '../../base/memoized.ts';
import type { RequestContext } from '../request/request-context.ts';

/** Decodes a header value as UTF-8, because Node.js decodes it as Latin-1. */
function decoded(value: string): string {
  if (/^[\x20-\x7e]*$/.test(value)) return value;
  const text = Buffer.from(value, 'latin1').toString('utf8');
  return text.includes('\ufffd') ? value : text;
}

/** An index of the header lines of each request, because some requests have thousands of headers. */
const linesByName = memoizedByObject((rawHeaders: readonly string[]) => {
  const lines = new Map<string, string[]>();
  for (let i = 0; i + 1 < rawHeaders.length; i += 2) {
    lines.getOrInsert((rawHeaders[i] ?? '').toLowerCase(), []).push(rawHeaders[i + 1] ?? '');
  }
  return lines;
});

/**
 * Returns a header's values. If the transport provides raw headers, each header line is one value, even if it contains
 * commas. Otherwise the header is split at commas. `name` must be lower case.
 */
export function headerValues({ headers, rawHeaders }: RequestContext, name: string): string[] {
  if (rawHeaders !== undefined) return (linesByName(rawHeaders).get(name) ?? []).map(decoded);
  const value = headers[name];
  if (value === undefined) return [];
  return (Array.isArray(value) ? value : value.split(',').map((text) => text.trim())).map(decoded);
}
