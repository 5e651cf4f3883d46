import { errorCode, StreamError } from './frame.ts';
import type { HeaderFields } from './hpack.ts';

export interface RequestHead {
  readonly method: string;
  readonly path: string;
  readonly contentLength: number | undefined;
}

const pseudoFields = [':method', ':path', ':scheme', ':authority'];
/** Fields for HTTP/1 connections, which HTTP/2 forbids (RFC 9113, section 8.2.2). */
export const connectionFields: ReadonlySet<string> = new Set([
  'connection',
  'keep-alive',
  'proxy-connection',
  'transfer-encoding',
  'upgrade',
]);

/** Reads the header list of a request. Throws StreamError if it is malformed (RFC 9113, section 8.1.1). */
export function requestHead(streamId: number, fields: HeaderFields): RequestHead {
  const malformed = (why: string): StreamError => new StreamError(streamId, errorCode.protocolError, why);
  const pseudo: (string | undefined)[] = [undefined, undefined, undefined, undefined];
  let regularSeen = false;
  for (let i = 0; i < fields.length; i += 2) {
    const name = fields[i]!;
    const value = fields[i + 1]!;
    if (name.charCodeAt(0) === 58) {
      const at = pseudoFields.indexOf(name);
      if (regularSeen || at < 0 || pseudo[at] !== undefined)
        throw malformed(`the pseudo-header ${name} is unknown, repeated or misplaced`);
      pseudo[at] = value;
      continue;
    }
    regularSeen = true;
    const problem = fieldProblem(name, value);
    if (problem !== undefined) throw malformed(problem);
  }
  const [method, path, scheme] = pseudo;
  const length = fieldOf(fields, 'content-length');
  if (method === undefined || scheme === undefined || path === undefined || path === '') {
    throw malformed('a request needs :method, :scheme and :path');
  }
  if (length !== undefined && !/^\d{1,15}$/.test(length)) throw malformed('content-length is not a number');
  return { method, path, contentLength: length === undefined ? undefined : Number(length) };
}

/** Returns the first field with this name. */
export function fieldOf(headers: HeaderFields, name: string): string | undefined {
  for (let i = 0; i < headers.length; i += 2) if (headers[i] === name) return headers[i + 1];
  return undefined;
}

/** Returns the problem with a regular field; undefined if it is valid. */
function fieldProblem(name: string, value: string): string | undefined {
  if (name === '' || /[A-Z\0\r\n: ]/.test(name)) return `the field name ${JSON.stringify(name)} is not allowed`;
  if (connectionFields.has(name)) return `${name} may not be in an HTTP/2 request`;
  if (name === 'te' && value !== 'trailers') return 'te may only be "trailers"';
  if (/[\0\r\n]/.test(value)) return `the value of ${name} is not allowed`;
  return undefined;
}

/** Throws StreamError if trailers contain forbidden fields. */
export function checkTrailers(streamId: number, fields: HeaderFields): void {
  for (let i = 0; i < fields.length; i += 2) {
    const problem = fields[i]!.startsWith(':')
      ? 'a pseudo-header in trailers'
      : fieldProblem(fields[i]!, fields[i + 1]!);
    if (problem !== undefined) throw new StreamError(streamId, errorCode.protocolError, problem);
  }
}
