import { readFileSync } from 'node:fs';

/** Reads one of Kuorum's optional JSON files. Returns undefined if the file is missing, unreadable or damaged. */
export function maybeReadJson(path: string): unknown {
  try {
    return JSON.parse(readFileSync(path, 'utf8'));
  } catch {
    return undefined;
  }
}
