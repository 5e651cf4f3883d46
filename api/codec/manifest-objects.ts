/**
 * Reads files of objects as `kubectl apply -f` does: YAML documents, concatenated JSON objects, and lists in either
 * format.
 */
import { UserError } from '../../base/user-error.ts';
import { isObject } from '../../base/json-object.ts';
import { JsonSyntaxError } from './json-scanner.ts';
import { parseYamlDocuments, type ParsedYaml } from './yaml.ts';

export interface ManifestObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata?: { readonly name?: string; readonly namespace?: string };
}

/**
 * Expands a `List` or a list such as `PodList` into its items, and rejects values that are not API objects.
 * `errorPrefix` is the prefix of error messages.
 */
export function objectsOf(value: unknown, errorPrefix = ''): ManifestObject[] {
  if (value === null || value === undefined) return [];
  const { apiVersion, kind, metadata, items } = value as Partial<ManifestObject> & { items?: unknown };
  if (typeof apiVersion !== 'string' || typeof kind !== 'string') {
    const missing = Object.entries({ apiVersion, kind }).filter(([, each]) => typeof each !== 'string');
    const name = typeof metadata?.name === 'string' ? ` in the object ${metadata.name}` : '';
    throw new UserError(
      `${errorPrefix}${missing.map(([key]) => key).join(' and ')} ${missing.length > 1 ? 'are' : 'is'} missing${name}`,
    );
  }
  if (!kind.endsWith('List') || (items !== null && !Array.isArray(items))) return [value as ManifestObject];
  // the API omits apiVersion and kind from list items
  const type = kind === 'List' ? {} : { apiVersion, kind: kind.slice(0, -'List'.length) };
  return (items ?? []).flatMap((item: unknown, i) =>
    objectsOf(isObject(item) ? { ...type, ...item } : item, `${errorPrefix}item ${i + 1}: `),
  );
}

/** If the text starts with a sequence of JSON objects, returns the end offset of each. */
function jsonEnds(text: string): number[] {
  const ends: number[] = [];
  let depth = 0;
  let isInString = false;
  for (let at = 0; at < text.length; at++) {
    const char = text.charAt(at);
    if (isInString && char === '\\') at++;
    else if (depth > 0 && char === '"') isInString = !isInString;
    else if (isInString) continue;
    else if (char === '{') depth++;
    else if (depth === 0 && char.trim() !== '') break;
    else if (char === '}' && --depth === 0) ends.push(at + 1);
  }
  return ends;
}

function documentsIn(text: string): ParsedYaml[] {
  const ends = jsonEnds(text);
  const starts = ends.length > 1 ? [0, ...ends] : [0];
  let line = 1;
  return starts.flatMap((start, i) => {
    const part = text.slice(start, starts[i + 1]);
    const documents = parseYamlDocuments(part, line);
    line += part.split('\n').length - 1;
    return documents;
  });
}

/**
 * Matches the byte order marks that remain where files were concatenated: at the start of a line, or directly between
 * two JSON objects.
 */
const byteOrderMarks = /^\ufeff|(?<=\})\ufeff(?=\{\s*")/gm;

/** Common causes of an invalid manifest that the parser's error message does not explain. */
const hints: readonly (readonly [RegExp, string])[] = [
  [/^```/m, 'the file has a Markdown code fence, ```'],
  [/^[\w -]*:?\u00a0/m, 'the file has non-breaking spaces'],
  [/^[ \t]*\/\//m, 'JSON does not allow comments'],
  [/^[\w .-]*(: +)?\{\{/m, 'the file looks like a template; render it first'],
];

/**
 * Returns all objects of a file's text. `onDuplicate` is called for each duplicate key; without it, duplicate keys are
 * errors.
 */
export function objectsIn(text: string, file: string, onDuplicate?: (text: string) => void): ManifestObject[] {
  try {
    return documentsIn(text.replaceAll(byteOrderMarks, '')).flatMap(({ value, duplicates }, i, all) => {
      for (const duplicate of duplicates) {
        if (onDuplicate === undefined) throw new UserError(duplicate);
        onDuplicate(`${file}: ${duplicate}`);
      }
      return objectsOf(value, all.length > 1 ? `document ${i + 1}: ` : '');
    });
  } catch (error) {
    if (!(error instanceof JsonSyntaxError || error instanceof UserError)) throw error;
    const hint = hints.find(([pattern]) => pattern.test(text))?.[1];
    throw new UserError(`${file}: ${error.message}${hint === undefined ? '' : ` (${hint})`}`, 1, { cause: error });
  }
}

/** True for the file names that `kubectl apply -f <folder>` reads. That command does not descend into subfolders. */
export const isManifestName = (name: string): boolean => /\.(ya?ml|json)$/i.test(name);
