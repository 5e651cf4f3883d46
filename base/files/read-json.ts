import { readFileSync } from 'node:fs';

/** Reads a JSON file that Kuorum wrote and can do without. Undefined if it is missing, unreadable or damaged. */
export function maybeReadJson(path: string): unknown {
  try {
    return JSON.parse(readFileSync(path, 'utf8'));
  } catch {
    return undefined;
  }
}
