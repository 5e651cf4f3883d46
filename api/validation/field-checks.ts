/** Field validators that many kinds share. Paths are strings: `spec.containers[0].name`. */
import { duplicate, type FieldError, forbidden, invalid, notSupported, required } from '../meta/field-error.ts';
import {
  isDns1035Label,
  isDns1123Label,
  isDns1123Subdomain,
  isPercent,
  isPortName,
  isPortNumber,
  isQualifiedName,
  nameIsPathSegment,
  regexMessage,
} from '../meta/names.ts';

/** Runs `check` on each item with its indexed path, and collects the errors. */
export const each = <T>(
  items: readonly T[] | null | undefined,
  path: string,
  check: (item: T, at: string, index: number) => FieldError[],
): FieldError[] => (items ?? []).flatMap((item, i) => check(item, `${path}[${i}]`, i));

/** Converts the messages of a name check to field errors. */
export const named = (path: string, value: string, messages: readonly string[]): FieldError[] =>
  messages.map((message) => invalid(path, value, message));

export const dnsLabel = (path: string, value: string): FieldError[] => named(path, value, isDns1123Label(value));
export const dnsSubdomain = (path: string, value: string): FieldError[] =>
  named(path, value, isDns1123Subdomain(value));
export const qualifiedName = (path: string, value: string): FieldError[] => named(path, value, isQualifiedName(value));

export const requiredLabel = (path: string, value: string | undefined): FieldError[] =>
  value ? dnsLabel(path, value) : [required(path)];

export const requiredSubdomain = (path: string, value: string | undefined): FieldError[] =>
  value ? dnsSubdomain(path, value) : [required(path)];

/** Like `named`, for the fields where Kubernetes reports all messages in a single error. */
export const joinedMessages = (path: string, value: string, messages: readonly string[], intro = ''): FieldError[] =>
  messages.length > 0 ? [invalid(path, value, intro + messages.join(','))] : [];

export const kindName = (path: string, kind: string): FieldError[] =>
  joinedMessages(path, kind, isDns1035Label(kind.toLowerCase()), 'may have mixed case, but should otherwise match: ');

export const requiredText = (path: string, value: string | undefined, detail = ''): FieldError[] =>
  value ? [] : [required(path, detail)];

/** Requires one of the `supported` values. The error message lists them in the given order. */
export function oneOf(path: string, value: string | undefined, supported: readonly string[]): FieldError[] {
  if (!value) return [required(path)];
  return supported.includes(value) ? [] : [notSupported(path, value, supported)];
}
export const oneOfIfSet = (path: string, value: string | undefined, supported: readonly string[]): FieldError[] =>
  value === undefined || supported.includes(value) ? [] : [notSupported(path, value, supported)];

/** Adds `key` to `seen`, and reports a duplicate if it was already there. `shown` is the value in the message. */
export function unique<T>(seen: Set<T>, path: string, key: T, shown: unknown = key): FieldError[] {
  if (seen.has(key)) return [duplicate(path, shown)];
  seen.add(key);
  return [];
}

export const forbiddenIf = (condition: unknown, path: string, why: string): FieldError[] =>
  condition ? [forbidden(path, why)] : [];

export const pullPolicy = (path: string, value: string | undefined): FieldError[] =>
  oneOf(path, value, ['Always', 'IfNotPresent', 'Never']);

export const protocols = ['SCTP', 'TCP', 'UDP'] as const;

export const portNumber = (path: string, port: number): FieldError[] =>
  isPortNumber(port).map((message) => invalid(path, port, message));

export const portNumberOrName = (path: string, port: number | string | undefined): FieldError[] =>
  typeof port === 'string' ? named(path, port, isPortName(port)) : portNumber(path, port ?? 0);

/** Checks that a value, such as the kind or name in an object reference, is a valid URL path segment. */
export const pathSegment = (path: string, value: string | undefined): FieldError[] =>
  value ? named(path, value, nameIsPathSegment(value, false)) : [required(path)];

const httpPath = "[A-Za-z0-9/\\-._~%!$&'()*+,;=:]+";
const httpPathRegex = new RegExp(`^${httpPath}$`);

/** Checks for a path with a domain prefix, such as `acme.io/foo`. */
export function domainPrefixedPath(path: string, value: string | undefined): FieldError[] {
  if (!value) return [required(path)];
  const slash = value.indexOf('/');
  const host = value.slice(0, slash);
  const rest = value.slice(slash + 1);
  if (slash <= 0 || rest === '') {
    return [invalid(path, value, 'must be a domain-prefixed path (such as "acme.io/foo")')];
  }
  const errors = dnsSubdomain(path, host);
  return httpPathRegex.test(rest) ? errors : [...errors, invalid(path, rest, regexMessage('Invalid path', httpPath))];
}

/** Checks for a non-negative integer or a percentage such as `25%`. */
export function intOrPercent(path: string, value: number | string | undefined): FieldError[] {
  if (typeof value === 'string') return isPercent(value).map((m) => invalid(path, value, m));
  return (value ?? 0) < 0 ? [invalid(path, value, 'must be greater than or equal to 0')] : [];
}

export const atMost100Percent = (path: string, value: number | string | undefined): FieldError[] =>
  (percentOf(value) ?? 0) > 100 ? [invalid(path, value, 'must not be greater than 100%')] : [];

/** Returns 25 for `25%`; undefined if the value is not a percentage. */
const percentOf = (value: number | string | undefined): number | undefined =>
  typeof value === 'string' && /^[0-9]+%$/.test(value) ? Number(value.slice(0, -1)) : undefined;
/** True for 0 and `0%`. Any other string is parsed as a number, and counts as 0 if it is not one. */
export const isZeroIntOrPercent = (value: number | string | undefined): boolean =>
  (percentOf(value) ?? (Number(value ?? 0) || 0)) === 0;

export const fileMode = (path: string, mode: number | undefined): FieldError[] =>
  mode !== undefined && (mode < 0 || mode > 0o777)
    ? [invalid(path, mode, 'must be a number between 0 and 0777 (octal), both inclusive')]
    : [];

/** A path inside a volume must be relative and must not contain `..`. */
export function localPath(path: string, value: string): FieldError[] {
  const errors = value.startsWith('/') ? [invalid(path, value, 'must be a relative path')] : [];
  return [...errors, ...noBacksteps(path, value)];
}
export const noBacksteps = (path: string, value: string): FieldError[] =>
  value.split('/').includes('..') ? [invalid(path, value, "must not contain '..'")] : [];

/** Names that begin with `..` are reserved for the kubelet's own use in volumes. */
export function localNonReservedPath(path: string, value: string): FieldError[] {
  const reserved = value.startsWith('..') && !value.startsWith('../');
  return [...localPath(path, value), ...(reserved ? [invalid(path, value, "must not start with '..'")] : [])];
}

/** Checks the required path of a file that the kubelet writes into a volume. */
export const requiredFilePath = (path: string, value: string | undefined): FieldError[] =>
  value ? localNonReservedPath(path, value) : [required(path)];

/** Checks the `expirationSeconds` of a service account token. */
export function tokenLifetime(path: string, seconds: number): FieldError[] {
  if (seconds < 600) return [invalid(path, seconds, 'may not specify a duration less than 10 minutes')];
  return seconds > 2 ** 32 ? [invalid(path, seconds, 'may not specify a duration larger than 2^32 seconds')] : [];
}
