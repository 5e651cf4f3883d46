import type { FuzzRequest } from './requests.ts';
import type { RawAnswer } from './raw-client.ts';

/** The message prefix of unexpected errors. A 500 without it is intentional: kube-apiserver responds the same way. */
const internalErrorPrefix = 'Internal error occurred: ';
/** kube-apiserver reports these with the prefix too */
const expectedInternalErrors = /failed calling webhook|failed to allocate requested HealthCheck NodePort/;

const reasonOfCode: Readonly<Record<number, readonly string[]>> = {
  400: ['BadRequest'],
  401: ['Unauthorized'],
  403: ['Forbidden'],
  404: ['NotFound'],
  405: ['MethodNotAllowed'],
  406: ['NotAcceptable'],
  409: ['Conflict', 'AlreadyExists'],
  410: ['Expired', 'Gone'],
  413: ['RequestEntityTooLarge'],
  415: ['UnsupportedMediaType'],
  422: ['Invalid'],
  429: ['TooManyRequests'],
};

/** Describes what is wrong with the server's response; undefined if it is acceptable. */
export function problemOf({ method }: FuzzRequest, { status, headers, body }: RawAnswer): string | undefined {
  if (status < 400) return undefined;
  if (method === 'HEAD') return undefined;
  const type = headers['content-type'] ?? '';
  const text = body.toString();
  if (text.includes(internalErrorPrefix) && !expectedInternalErrors.test(text)) return text;
  if (type.startsWith('text/plain')) return status === 404 && text === '404 page not found\n' ? undefined : text;
  if (!type.startsWith('application/json')) return undefined;
  const { kind, code, reason = '', message = '' } = JSON.parse(text) as Record<string, string | number | undefined>;
  if (kind !== 'Status' || code !== status || message === '') return `no proper Status: ${text}`;
  return reasonOfCode[status]?.includes(String(reason)) === false
    ? `reason ${reason} with code ${status}: ${text}`
    : undefined;
}
