/** Escapes property names as CEL identifiers: `a-b` → `a__dash__b`, `namespace` → `__namespace__`. */
import { reservedWords } from './syntax/reserved-words.ts';

const literals: ReadonlySet<string> = new Set(['true', 'false', 'null', 'in']);

export const isReserved = (name: string): boolean => literals.has(name) || reservedWords.has(name);

const escapes: Readonly<Record<string, string>> = {
  __: '__underscores__',
  '.': '__dot__',
  '-': '__dash__',
  '/': '__slash__',
};

/** Returns undefined if the name cannot be escaped. CEL expressions cannot access such a property. */
export const escapeProperty = (name: string): string | undefined => {
  if (!/^[a-zA-Z_./-][a-zA-Z0-9_./-]*$/.test(name)) return undefined;
  if (isReserved(name)) return `__${name}__`;
  return name.replaceAll(/__|[-./]/g, (found) => escapes[found]!);
};
