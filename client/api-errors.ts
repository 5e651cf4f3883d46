import { isObject } from '../base/json-object.ts';
import { mistypedFields } from '../base/json-shape.ts';
import type { Status, StatusCause } from '../api/types/meta-v1.ts';
import { ApiError } from './types.ts';

const isCode = (error: unknown, code: number): error is ApiError => error instanceof ApiError && error.code === code;

export const isNotFound = (error: unknown): error is ApiError => isCode(error, 404);
/**
 * True for a 404 that the server returns because it does not (yet) serve the resource type. Such a 404 does not prove
 * that the object is gone.
 */
export const isPathNotFound = (error: unknown): error is ApiError =>
  isNotFound(error) &&
  (error.reason !== 'NotFound' || error.message.startsWith('the server could not find the requested resource'));
export const isAlreadyExists = (error: unknown): error is ApiError =>
  isCode(error, 409) && error.reason === 'AlreadyExists';
export const isConflict = (error: unknown): error is ApiError => isCode(error, 409) && error.reason !== 'AlreadyExists';
/** True for a 410: the resource version or continue token is older than the server's history. */
export const isExpired = (error: unknown): error is ApiError => isCode(error, 410);
export const isForbidden = (error: unknown): error is ApiError => isCode(error, 403);
export const isInvalid = (error: unknown): error is ApiError => isCode(error, 422);

/** True if no API server answered, or if it could not reach its store. */
export const isOutage = (error: unknown): error is ApiError => [0, 503, 504].some((code) => isCode(error, code));

/** True if the server has declined a request, so that it certainly had no effect, and a repetition would not help. */
export const isDeclined = (error: unknown): error is ApiError =>
  error instanceof ApiError && error.code >= 400 && error.code < 500 && error.code !== 429;

/** True if the API server could not call a webhook. Only the message distinguishes this from other 500 errors. */
export const isWebhookDown = (error: unknown): error is ApiError =>
  isCode(error, 500) && error.message.includes('failed calling webhook "');

/** True if a quota, a policy or a webhook refused a valid write. A webhook may choose any code. */
export const isRefusedWrite = (error: unknown): error is ApiError =>
  error instanceof ApiError && ([400, 403, 422].includes(error.code) || error.message.includes('webhook "'));

/** Resolves with the response to a request, or with undefined if the object does not exist. */
export async function ifFound<T>(request: Promise<T>): Promise<T | undefined> {
  try {
    return await request;
  } catch (error) {
    if (isNotFound(error)) return undefined;
    throw error;
  }
}

/** True if a create failed because its namespace is being deleted. */
export const isNamespaceTerminating = (error: unknown): boolean =>
  isForbidden(error) &&
  (error.status?.details?.causes ?? []).some(
    (cause: StatusCause | null) => (cause?.reason as string) === 'NamespaceTerminating',
  );

const statusShape = {
  code: 'number',
  reason: 'string',
  message: 'string',
  details: { causes: { '[]': { reason: 'string' } } },
} as const;

/** False for a Status with a field of the wrong type, which an extension API server may send. */
const isStatus = (value: unknown): value is Status =>
  isObject(value) && value['kind'] === 'Status' && mistypedFields(value, statusShape).length === 0;

/** Converts an HTTP response ≥ 400 into an error. `body` is the parsed body, or its text. */
export function apiErrorFrom(code: number, body: unknown, request: string): ApiError {
  if (isStatus(body)) {
    return new ApiError(body.code ?? code, body.reason ?? '', body.message ?? `${request}: HTTP ${code}`, body);
  }
  const text = typeof body === 'string' ? body.slice(0, 200) : '';
  return new ApiError(code, '', `${request}: HTTP ${code}${text === '' ? '' : `: ${text}`}`);
}

export { messageOf } from '../base/message-of.ts';
