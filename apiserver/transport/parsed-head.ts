import type { IncomingHttpHeaders } from 'node:http';
import { newBadRequest } from '../../api/meta/status.ts';
import { splitUri } from '../../base/http/split-uri.ts';
import { parseRequestInfo, type RequestInfo } from '../request/request-info.ts';

const gzipWanted = /(^|,)\s*gzip\s*(,|;(?!\s*q=0(\.0*)?\s*(,|$))|$)/;

/** The parsed method, URI and headers of a request. Immutable, since identical requests share one instance. */
export interface ParsedHead {
  readonly info: RequestInfo;
  readonly query: URLSearchParams;
  readonly takesGzip: boolean;
  /** the error to answer with; undefined if the request is valid */
  readonly error: unknown;
}

export function parseHead(method: string, uri: string, headers: IncomingHttpHeaders): ParsedHead {
  const { path, query: search } = splitUri(uri);
  const query = new URLSearchParams(search);
  const takesGzip = gzipWanted.test(headers['accept-encoding'] ?? '');
  try {
    return { info: parseRequestInfo(method, path, query), query, takesGzip, error: undefined };
  } catch {
    const error = newBadRequest(`the path ${JSON.stringify(path)} is not properly encoded`);
    return { info: parseRequestInfo(method, '/', query), query, takesGzip, error };
  }
}
