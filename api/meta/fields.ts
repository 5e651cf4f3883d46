/** Parses and matches field selectors, such as `spec.nodeName=a,status.phase!=Failed`. */
import { SelectorError } from './labels.ts';
import { largeIntegerOf } from './large-integer.ts';

export interface FieldRequirement {
  /** the field's name as written in the selector */
  readonly field: string;
  readonly equals: boolean;
  readonly value: string;
}

export interface FieldMatcher {
  matches(object: unknown): boolean;
  readonly requirements: readonly FieldRequirement[];
  readonly empty: boolean;
  /** the value that the selector requires `field` to have, such as `x` for `metadata.name=x` */
  exact(field: string): string | undefined;
  toString(): string;
}

/** Reads the value at a dotted path; '' if there is none. */
function read(object: unknown, path: string): string {
  let at: unknown = object;
  for (const name of path.split('.')) {
    if (at === null || typeof at !== 'object' || !Object.hasOwn(at, name)) return '';
    at = (at as Record<string, unknown>)[name];
  }
  return typeof at === 'string' || typeof at === 'number' || typeof at === 'boolean'
    ? String(largeIntegerOf(at) ?? at)
    : '';
}

/** Reads the value of a field that a selector names; '' if there is none. */
export type FieldReader = (object: unknown) => string;
export type FieldLabels = Readonly<Record<string, FieldReader>>;

/** Reads the first of these paths that has a value. */
export const fieldAt =
  (...paths: string[]): FieldReader =>
  (object) => {
    for (const path of paths) {
      const value = read(object, path);
      if (value !== '') return value;
    }
    return '';
  };

/** Like `fieldAt`, with a default value. */
export const fieldOr =
  (fallback: string, path: string): FieldReader =>
  (object) =>
    read(object, path) || fallback;

/** Makes fields selectable under their own paths: `fieldPaths('metadata.name', 'status.phase')` */
export const fieldPaths = (...paths: string[]): FieldLabels =>
  Object.fromEntries(paths.map((path) => [path, fieldAt(path)]));

/** The fields that selectors support by default. */
export const metadataLabels = fieldPaths('metadata.name', 'metadata.namespace');

/** Splits a selector at its commas. A value can contain `,` and `=` if they are escaped with a backslash. */
function splitTerms(selector: string): string[] {
  return selector.match(/(?:\\[^]|[^\\,])+\\?|\\/g) ?? [];
}

function unescapeValue(text: string): string {
  let value = '';
  for (let i = 0; i < text.length; i++) {
    const c = text[i] as string;
    if (c === '\\') {
      const next = text[++i];
      if (next !== '\\' && next !== ',' && next !== '=') {
        throw new SelectorError(`invalid field selector: invalid escape sequence: \\${next ?? ''}`);
      }
      value += next;
    } else if (c === '=' || c === ',') {
      throw new SelectorError(`invalid field selector: unescaped character in value: ${c.charCodeAt(0)}`);
    } else value += c;
  }
  return value;
}

/** Parses a selector into terms that must all match. Does not check the field names. Throws SelectorError. */
export function fieldRequirements(selector: string): FieldRequirement[] {
  return splitTerms(selector)
    .sort()
    .map((term) => {
      const match = /^(.*?)(!=|==|=)([^]*)$/.exec(term);
      if (match === null) throw new SelectorError(`invalid selector: '${selector}'; can't understand '${term}'`);
      const [, field = '', operator, value = ''] = match;
      return { field, equals: operator !== '!=', value: unescapeValue(value) };
    });
}

/**
 * Returns the value that a selector requires a field to equal, if any.
 * Authorization uses it, so it must parse the selector exactly as a list request does.
 */
export function pinnedValue(selector: string, field: string): string | undefined {
  try {
    return fieldRequirements(selector).find((each) => each.equals && each.field === field)?.value;
  } catch (error) {
    // the list request itself will refuse an invalid selector
    if (error instanceof SelectorError) return undefined;
    throw error;
  }
}

function readerOf(labels: FieldLabels | undefined, field: string): FieldReader {
  if (labels !== undefined) {
    const reader = Object.hasOwn(labels, field) ? labels[field] : undefined;
    if (reader === undefined) throw new SelectorError(`field label not supported: ${field}`);
    return reader;
  }
  if (!Object.hasOwn(metadataLabels, field)) {
    throw new SelectorError(
      `${JSON.stringify(field)} is not a known field selector: only "metadata.name", "metadata.namespace"`,
    );
  }
  return metadataLabels[field] as FieldReader;
}

export const escapeValue = (value: string): string => value.replaceAll(/[\\,=]/g, (c) => `\\${c}`);

/** Parses `fieldSelector=` for a kind whose fields are in `labels`. Throws SelectorError with Kubernetes' message. */
export function parseFieldSelector(selector: string, labels?: FieldLabels): FieldMatcher {
  const parsed = fieldRequirements(selector).map((requirement) => ({
    requirement,
    reader: readerOf(labels, requirement.field),
  }));
  const requirements = parsed.map((p) => p.requirement);
  return {
    matches: (object) => parsed.every((p) => (p.reader(object) === p.requirement.value) === p.requirement.equals),
    requirements,
    empty: requirements.length === 0,
    exact: (field) => requirements.find((r) => r.field === field && r.equals)?.value,
    toString: () => requirements.map((r) => `${r.field}${r.equals ? '=' : '!='}${escapeValue(r.value)}`).join(','),
  };
}
