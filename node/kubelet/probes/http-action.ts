import { get as httpGet, type OutgoingHttpHeaders, type RequestOptions } from 'node:http';
import { connect, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import type { Container, HTTPGetAction } from '../../../api/types/core-v1.ts';
import { hostPort } from '../../../base/net/host-port.ts';
import { expectServerName } from '../../../base/net/server-name.ts';
import { messageOf } from '../../../base/message-of.ts';
import { withSingleLength } from './single-length.ts';

export class UnknownPortError extends Error {}

/** Resolves `port`, which is a number or the name of one of the container's ports, to a number. */
export function portOf(port: number | string | undefined, container: Container): number {
  if (typeof port === 'number') return port;
  const named = container.ports?.find(({ name }) => name === port)?.containerPort;
  if (named !== undefined) return named;
  if (port !== undefined && /^\d+$/.test(port)) return Number(port);
  throw new UnknownPortError(`port "${port ?? ''}" not found`);
}

export interface HttpActionOptions {
  /** `probe` or `lifecycle`, for the User-Agent header */
  readonly purpose: string;
  readonly signal?: AbortSignal;
}

const redirectsMax = 10;
const redirects = new Set([301, 302, 303, 307, 308]);

/** Size limits of a response: Go's limit for the headers, and the kubelet's limit for the body. */
const headerBytesMax = 10 * 1024 * 1024;
const bodyBytesMax = 10 * 1024;

/**
 * Returns the escaped path and query to request. As in Kubernetes, `path` is read as a URL, whose scheme, host and
 * fragment are ignored: `http://localhost/a b?c#d` → `/a%20b?c`.
 */
const escaped = (path: string): string =>
  path
    .replace(/^([a-z][\w+.-]*:)?\/\/(?!\/)[^/?#]*|#.*/gis, '')
    .replace(
      /^\/?([^?]*)/,
      (_, rest: string) => `/${rest.replace(/["<>\\^`{|}]|%(?![\da-f]{2})/gi, encodeURIComponent)}`,
    )
    .replace(/[^\x21-\x7e]+/g, encodeURIComponent);

/** Headers with the same name are combined. An empty `Accept` or `User-Agent` removes the default. */
function headersOf({ httpHeaders = [] }: HTTPGetAction, purpose: string): OutgoingHttpHeaders {
  const defaults = { 'User-Agent': `kube-${purpose}/1.37`, Accept: '*/*' };
  const own = new Map<string, string[]>();
  for (const { name, value } of httpHeaders) {
    const canonical = name.toLowerCase().replace(/(?<=^|-)[a-z]/g, (letter) => letter.toUpperCase());
    // Node.js sends one byte per character, so this sends UTF-8
    own.getOrInsert(canonical, []).push(Buffer.from(value).toString('latin1'));
  }
  const headers: OutgoingHttpHeaders = { ...defaults, ...Object.fromEntries(own) };
  for (const name of [...Object.keys(defaults), 'Host']) if (own.get(name)?.[0] === '') delete headers[name];
  if ('Host' in headers) headers['Host'] = own.get('Host')?.[0];
  return headers;
}

interface Answer {
  readonly status: number;
  readonly location: string | undefined;
  /** the start of the body */
  readonly body: string;
  /** true if the body broke off or timed out. Reaching `bodyBytesMax` does not count */
  readonly isCut: boolean;
}

/** As in Kubernetes, the certificate is not checked. */
const dial = (isSecure: boolean, host: string, port: number): Socket =>
  isSecure ? connectTls({ host, port, rejectUnauthorized: false, ...expectServerName(host) }) : connect({ host, port });

/** Sends one GET request. It also reads the body, because servers log errors if a client disconnects early. */
function getOnce(isSecure: boolean, options: RequestOptions & { host: string; port: number }): Promise<Answer> {
  const createConnection = () => withSingleLength(dial(isSecure, options.host, options.port), headerBytesMax);
  return new Promise((resolve, reject) => {
    const request = httpGet({ ...options, defaultPort: isSecure ? 443 : 80, createConnection }, (response) => {
      const { statusCode: status = 0, headers } = response;
      const chunks: Buffer[] = [];
      let bytes = 0;
      const answered = (): void => {
        const isCut = !response.complete && bytes < bodyBytesMax;
        resolve({ status, location: headers.location, body: Buffer.concat(chunks).toString(), isCut });
      };
      response.on('data', (chunk: Buffer) => {
        chunks.push(chunk);
        bytes += chunk.length;
        if (bytes >= bodyBytesMax) response.destroy();
      });
      response.once('close', answered);
      request.prependListener('error', answered);
    });
    request.on('error', reject);
    // without this listener, a request that is answered with 101 gets neither a response nor an error
    request.once('upgrade', (_response, socket) => {
      socket.destroy();
      resolve({ status: 101, location: undefined, body: '', isCut: false });
    });
  });
}

/** The cause of a failure if a server answers HTTPS with plain HTTP. */
export const plainAnswer = 'http: server gave HTTP response to HTTPS client';

const causeOf = ({ message }: Error): string =>
  /wrong version number|packet length too long/i.test(message) ? plainAnswer : message;

/** Calls a container's server, and follows redirects to the same host. Rejects if there is no response. */
export async function getHttp(
  action: HTTPGetAction,
  target: { readonly container: Container; readonly podIp: string },
  { purpose, signal }: HttpActionOptions,
): Promise<Answer> {
  const port = portOf(action.port, target.container);
  const host = action.host || target.podIp;
  // As in Kubernetes, the response's header lines may end without a carriage return.
  const lenient = { insecureHTTPParser: true, maxHeaderSize: headerBytesMax };
  const always = { ...lenient, headers: headersOf(action, purpose), signal };
  let isSecure = action.scheme === 'HTTPS';
  let path = escaped(action.path ?? '');
  let at = port;
  const urlOf = (): string => `${isSecure ? 'https' : 'http'}://${hostPort(host, at)}${path}`;
  for (let i = 0; ; i++) {
    const url = urlOf();
    const answer = await getOnce(isSecure, { ...always, host, port: at, path }).catch((error: Error) => {
      throw new Error(`Get "${url}": ${signal?.aborted ? messageOf(signal.reason) : causeOf(error)}`, { cause: error });
    });
    const { status, location } = answer;
    const next = redirects.has(status) && location ? new URL(location, url) : undefined;
    if (next === undefined || next.hostname !== new URL(url).hostname) return answer;
    if (i === redirectsMax) throw new Error(`Get "${url}": stopped after ${redirectsMax} redirects`);
    isSecure = next.protocol === 'https:';
    at = Number(next.port) || (isSecure ? 443 : 80);
    path = next.pathname + next.search;
  }
}
