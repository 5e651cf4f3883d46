import { parseAllDocuments } from 'yaml';
import { UserError } from './user-error.ts';

export interface ManifestObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata?: { readonly name?: string; readonly namespace?: string };
}

/** Takes a List apart, and refuses what is no object of the API. */
export function objectsOf(value: unknown, source: string): ManifestObject[] {
  if (value === null || value === undefined) return []; // nothing between two `---`
  const object = value as Partial<ManifestObject> & { items?: readonly unknown[] };
  if (typeof object.apiVersion !== 'string' || typeof object.kind !== 'string') {
    throw new UserError(`${source}apiVersion or kind is missing`);
  }
  if (object.kind === 'List' && object.items) return object.items.flatMap((item) => objectsOf(item, source));
  return [object as ManifestObject];
}

/** Returns all objects of a manifest's text. `file` is for errors. */
export const objectsIn = (text: string, file: string): ManifestObject[] =>
  parseAllDocuments(text).flatMap((document) => {
    const [error] = document.errors;
    if (error !== undefined) throw new UserError(`${file}: ${error.message}`);
    return objectsOf(document.toJS(), `${file}: `);
  });

/** The files of a folder that `kubectl apply -f` reads: all with these endings, but not those in folders below it. */
export const isManifestName = (name: string): boolean => /\.(ya?ml|json)$/i.test(name);
