/**
 * Status responses with exactly the messages of Kubernetes' apimachinery, because kubectl and controllers parse them.
 */
import type { Status, StatusCause, StatusDetails } from '../types/meta-v1.ts';
import { listedErrorsMax, aggregateText, errorBody, type FieldError } from './field-error.ts';
import { goQuote } from './go-text.ts';

/** the maximum number of unreadable objects that a StorageReadError lists, as in Kubernetes */
const unreadableCausesMax = 100;
/** Each error can repeat a large value, so the list of errors also ends after this many characters. */
const listedLengthMax = 1024 * 1024;

const tooManyErrors: FieldError = {
  type: 'FieldValueTooMany',
  field: '<nil>',
  detail: 'too many errors, the list is truncated',
};

export interface GroupResource {
  readonly group: string;
  readonly resource: string;
}
export interface GroupKind {
  readonly group: string;
  readonly kind: string;
}

/** An error response. Throw it anywhere in a request handler; the server sends `status`. */
export class StatusError extends Error {
  override name = 'StatusError';
  readonly status: Status;
  constructor(code: number, reason: string, message: string, details?: StatusDetails) {
    super(message);
    this.status = failureStatus(code, reason, message, details);
  }
  get code(): number {
    return this.status.code ?? 500;
  }
  /** `NotFound`, `Conflict`, …; '' if Kubernetes sends none */
  get reason(): string {
    return this.status.reason ?? '';
  }
  get details(): StatusDetails | undefined {
    return this.status.details;
  }
}

function failureStatus(code: number, reason: string, message: string, details?: StatusDetails): Status {
  return {
    kind: 'Status',
    apiVersion: 'v1',
    metadata: {},
    status: 'Failure',
    message,
    ...(reason === '' ? {} : { reason }),
    ...(details === undefined ? {} : { details }),
    code,
  };
}

/** The response to a DELETE that does not return the object. */
export const successStatus = (details: StatusDetails): Status => ({
  kind: 'Status',
  apiVersion: 'v1',
  metadata: {},
  status: 'Success',
  details,
});

/** Returns the name with its API group, such as `deployments.apps` or `pods`. */
export const qualified = (of: GroupResource | GroupKind): string => {
  const name = 'resource' in of ? of.resource : of.kind;
  return of.group === '' ? name : `${name}.${of.group}`;
};

/** Omits empty parts, like Go's omitempty. */
function detailsOf(of: GroupResource | GroupKind, name: string, more: StatusDetails = {}): StatusDetails {
  return {
    ...(name === '' ? {} : { name }),
    ...(of.group === '' ? {} : { group: of.group }),
    ...('resource' in of ? { kind: of.resource } : of.kind === '' ? {} : { kind: of.kind }),
    ...more,
  };
}

const retry = (seconds: number): StatusDetails => (seconds > 0 ? { retryAfterSeconds: seconds } : {});

export const newNotFound = (of: GroupResource, name: string): StatusError =>
  new StatusError(404, 'NotFound', `${qualified(of)} ${goQuote(name)} not found`, detailsOf(of, name));

/** The response for an unknown path. */
export const newPathNotFound = (): StatusError =>
  new StatusError(404, 'NotFound', 'the server could not find the requested resource', {});

export const newAlreadyExists = (of: GroupResource, name: string): StatusError =>
  new StatusError(409, 'AlreadyExists', `${qualified(of)} ${goQuote(name)} already exists`, detailsOf(of, name));

export const newGenerateNameConflict = (of: GroupResource, name: string, retryAfterSeconds: number): StatusError =>
  new StatusError(
    409,
    'AlreadyExists',
    `${qualified(of)} ${goQuote(name)} already exists, the server was not able to generate a unique name for the object`,
    detailsOf(of, name, retry(retryAfterSeconds)),
  );

const optimisticLockMessage =
  'the object has been modified; please apply your changes to the latest version and try again';

/** For a failed precondition of a delete, pass a GroupKind as `of`: the message then names the kind. */
export const newConflict = (
  of: GroupResource | GroupKind,
  name: string,
  why: string = optimisticLockMessage,
): StatusError =>
  new StatusError(
    409,
    'Conflict',
    `Operation cannot be fulfilled on ${qualified(of)} ${goQuote(name)}: ${why}`,
    detailsOf(of, name),
  );

/** The response to a server-side apply with conflicts. */
export const newApplyConflict = (causes: StatusCause[], message: string): StatusError =>
  new StatusError(409, 'Conflict', message, { causes });

function truncated(errors: readonly FieldError[]): readonly FieldError[] {
  let length = 0;
  for (const [i, error] of errors.entries()) {
    if (i === listedErrorsMax || length > listedLengthMax) return [...errors.slice(0, i), tooManyErrors];
    length += error.field.length + errorBody(error).length;
  }
  return errors;
}

export function newInvalid(of: GroupKind, name: string, all: readonly FieldError[]): StatusError {
  const errors = truncated(all);
  const causes = errors.map((e) => ({ reason: e.type, message: errorBody(e), field: e.field }));
  const why = errors.length > 0 ? `: ${aggregateText(errors)}` : '';
  return new StatusError(
    422,
    'Invalid',
    `${qualified(of)} ${goQuote(name)} is invalid${why}`,
    detailsOf(of, name, causes.length > 0 ? { causes } : {}),
  );
}

export const newBadRequest = (message: string): StatusError => new StatusError(400, 'BadRequest', message);

export const newUnauthorized = (message = 'Unauthorized'): StatusError => new StatusError(401, 'Unauthorized', message);

/** `why` is, for example, `User "a" cannot get resource "pods" in API group "" in the namespace "default"` */
export function newForbidden(of: GroupResource | undefined, name: string, why: string): StatusError {
  if (of === undefined) return new StatusError(403, 'Forbidden', `forbidden: ${why}`, {});
  const subject = name === '' ? qualified(of) : `${qualified(of)} ${goQuote(name)}`;
  return new StatusError(403, 'Forbidden', `${subject} is forbidden: ${why}`, detailsOf(of, name));
}

export const newMethodNotSupported = (of: GroupResource, action: string): StatusError =>
  new StatusError(
    405,
    'MethodNotAllowed',
    `${action} is not supported on resources of kind ${goQuote(qualified(of))}`,
    detailsOf(of, ''),
  );

/** The response if the path does not support the method. */
export const newMethodNotAllowed = (): StatusError =>
  new StatusError(405, 'MethodNotAllowed', 'the server does not allow this method on the requested resource', {});

export const newNotAcceptable = (accepted: readonly string[]): StatusError =>
  new StatusError(406, 'NotAcceptable', `only the following media types are accepted: ${accepted.join(', ')}`);

const bodyMediaTypes = ['application/json', 'application/yaml', 'application/vnd.kubernetes.protobuf'] as const;

export const newUnsupportedMediaType = (accepted: readonly string[] = bodyMediaTypes): StatusError =>
  new StatusError(
    415,
    'UnsupportedMediaType',
    `the body of the request was in an unknown format - accepted media types include: ${accepted.join(', ')}`,
  );

export const newRequestEntityTooLarge = (why: string): StatusError =>
  new StatusError(413, 'RequestEntityTooLarge', `Request entity too large: ${why}`);

/** The continue token or resource version is older than the store's history. */
export const newExpired = (message: string): StatusError => new StatusError(410, 'Expired', message);

export const newTimeout = (message: string, retryAfterSeconds = 0): StatusError =>
  new StatusError(504, 'Timeout', `Timeout: ${message}`, retry(retryAfterSeconds));

/** The requested resource version is newer than the server's. Clients recognize this error by `details.causes`. */
export const newTooLargeResourceVersion = (wanted: string, current: string, retryAfterSeconds = 1): StatusError =>
  new StatusError(504, 'Timeout', `Timeout: Too large resource version: ${wanted}, current: ${current}`, {
    causes: [{ reason: 'ResourceVersionTooLarge', message: 'Too large resource version' }],
    ...retry(retryAfterSeconds),
  });

export const newTooManyRequests = (message: string, retryAfterSeconds: number): StatusError =>
  new StatusError(429, 'TooManyRequests', message, retry(retryAfterSeconds));

export const newServiceUnavailable = (message: string): StatusError =>
  new StatusError(503, 'ServiceUnavailable', message);

export const newInternalError = (message: string): StatusError =>
  new StatusError(500, 'InternalError', `Internal error occurred: ${message}`, { causes: [{ message }] });

/** The response to a list request if stored objects cannot be decrypted or decoded. `values` must not be empty. */
export function newStorageReadError(
  of: GroupResource,
  place: string,
  values: readonly { readonly key: string; readonly why: string }[],
): StatusError {
  const others = values.length > 1 ? ` (and ${values.length - 1} more)` : '';
  const causes = values
    .slice(0, unreadableCausesMax)
    .map(({ key, why }) => ({ reason: 'UnexpectedServerResponse', message: why, field: key }));
  if (values.length > unreadableCausesMax) {
    causes.push({ reason: tooManyErrors.type, message: tooManyErrors.detail, field: '' });
  }
  return new StatusError(
    500,
    'StorageReadError',
    `failed to read one or more ${qualified(of)} from the storage: ${values[0]?.why}${others}`,
    { ...detailsOf(of, place), causes },
  );
}

/** The patch is valid, but cannot be applied to this object, as when a JSON Patch `test` operation fails. */
export const newUnprocessablePatch = (): StatusError =>
  new StatusError(422, 'Invalid', 'the server rejected our request due to an error in our request', {});
