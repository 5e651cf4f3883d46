import { isObject } from '../../base/json-object.ts';
/** Replaces values that differ between servers and runs, so that answers can be compared. */

const uid = /[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}/g;
const time = /\d{4}-\d{2}-\d{2}T\d{2}:\d{2}:\d{2}(\.\d+)?Z/g;
/** Matches allocated IPs: from the Service CIDR of Kuorum or kube-apiserver, or from one that a test case creates. */
const address = /\b(10\.(0\.0|96\.\d+)\.\d+|192\.0\.2\.\d{2,3})\b(\/\d+)?/g;
const age = /^(\d+[ysmhd])+$|^<unknown>$/;
const texts: readonly (readonly [RegExp, string])[] = [
  [uid, '<uid>'],
  [/\bkube-api-access-[a-z0-9]{5}\b/g, 'kube-api-access-<random>'],
  [/\bgen-[a-z0-9]{5}\b/g, 'gen-<random>'],
  [time, '<time>'],
  [address, '<address>'],
  [/X509SHA256=[0-9a-f]{64}/g, 'X509SHA256=<hash>'],
  [/\b[23]\d{4}\b(?=: provided port)/g, '<port>'],
];

/**
 * Matches a struct of Kubernetes' internal types in an error message. Kuorum prints the public API's fields instead,
 * and in another order.
 */
const internalStruct =
  /(?:Invalid|Unsupported|Duplicate) value: (?:\[?\{.*"(?:[A-Z]\w+|managedFields|lastTransitionTime)":|<value>)/;
const anyStruct = /((?:Invalid|Unsupported|Duplicate) value: )(?=[[{]|null|<value>)/;

/** Returns the end of the value that begins at `from`, with balanced brackets and quotes. */
function valueEnd(text: string, from: number): number {
  let depth = 0;
  for (let i = from; i < text.length; i++) {
    const c = text[i] as string;
    if (c === '"') {
      for (i++; i < text.length && text[i] !== '"'; i++) if (text[i] === '\\') i++;
    } else if ('{[('.includes(c)) depth++;
    else if ('}])'.includes(c)) depth--;
    else if (depth <= 0 && (c === ':' || c === ',')) return i;
    if (depth < 0) return i;
  }
  return text.length;
}

/**
 * Matches, in an error message, the diff between the old and the updated object. kube-apiserver prints this diff line
 * by line, but Kuorum only names the change.
 */
const difference = /(immutable after creation[^\n"]*|pod updates may not change[^\n"]*)(\n|\\n)[^]*$/;

function withoutStructs(text: string): string {
  let rest = text;
  let out = '';
  for (let match = anyStruct.exec(rest); match !== null; match = anyStruct.exec(rest)) {
    const from = match.index + (match[1] ?? '').length;
    out += `${rest.slice(0, from)}<value>`;
    rest = rest.slice(valueEnd(rest, from));
  }
  return out + rest;
}

/** Matches the violations of a LimitRange, which kube-apiserver lists in a random order. */
const violations = /\[(?:minimum|maximum) [^\]]* usage per [^\]]*\]/g;
const nextViolation = /, (?=(?:minimum|maximum) |\S+ max limit to request ratio )/;

const withSortedViolations = (text: string): string =>
  text.replaceAll(violations, (list) => `[${list.slice(1, -1).split(nextViolation).sort().join(', ')}]`);

type Json = Record<string, unknown>;

const varying: Readonly<Record<string, string>> = {
  resourceVersion: '<version>',
  nodePort: '<port>',
  healthCheckNodePort: '<port>',
};

/** Sorts managedFields entries by their content. Servers sort them by timestamp, so their order varies between runs. */
function sortedEntries(entries: unknown[]): unknown[] {
  const key = (entry: unknown): string => {
    const { operation, manager, apiVersion, subresource } = entry as Readonly<Record<string, string | undefined>>;
    return [operation, manager, apiVersion, subresource].join(' ');
  };
  return entries.sort((a, b) => (key(a) < key(b) ? -1 : 1));
}

export function normalize(value: unknown, withManagedFields = false): unknown {
  if (typeof value === 'string') {
    const text = withSortedViolations(value.replace(difference, '$1'));
    return texts.reduce((out, [from, to]) => out.replaceAll(from, to), text);
  }
  if (Array.isArray(value)) return value.map((item) => normalize(item, withManagedFields));
  if (!isObject(value)) return value;
  const entries: [string, unknown][] = [];
  for (const [key, item] of Object.entries(value)) {
    if (key === 'managedFields' && withManagedFields && Array.isArray(item)) {
      entries.push([key, sortedEntries(item.map((entry) => normalize(entry)))]);
      continue;
    }
    if (key === 'managedFields' || key === 'selfLink') continue;
    // releases before 1.34 write null for a missing creationTimestamp
    if (item === null && key === 'creationTimestamp') continue;
    if (key === 'cells' && Array.isArray(item)) entries.push([key, item.map(cell)]);
    else if (key === 'description' && typeof item === 'string') entries.push([key, item.replaceAll(/\s+/g, ' ')]);
    else if (key === 'columnDefinitions' && Array.isArray(item))
      entries.push([key, item.map((column) => normalize(column))]);
    else if (Object.hasOwn(varying, key) && item !== '' && item !== 0) entries.push([key, varying[key]]);
    else entries.push([key, normalize(item, withManagedFields)]);
  }
  return Object.fromEntries(entries.sort(([a], [b]) => (a < b ? -1 : 1)));
}

const cell = (value: unknown): unknown => (typeof value === 'string' && age.test(value) ? '<age>' : normalize(value));

/** Returns a line for each difference of two answers, such as `spec.replicas: 1, expected 2`. */
export function differences(found: unknown, expected: unknown, path = ''): string[] {
  if (Object.is(found, expected)) return [];
  if (
    typeof found === 'string' &&
    typeof expected === 'string' &&
    internalStruct.test(expected) &&
    withoutStructs(found) === withoutStructs(expected)
  )
    return [];
  const list = Array.isArray(found) && Array.isArray(expected);
  if (list || (isObject(found) && isObject(expected))) {
    const a = found as Json;
    const b = expected as Json;
    return [...new Set([...Object.keys(a), ...Object.keys(b)])].flatMap((key) =>
      differences(a[key], b[key], list ? `${path}[${key}]` : `${path}${path && '.'}${key}`),
    );
  }
  return [`${path}: ${JSON.stringify(found)}, expected ${JSON.stringify(expected)}`];
}
