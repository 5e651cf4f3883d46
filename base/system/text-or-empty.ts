import { readFileSync } from 'node:fs';

/** Returns a file's text, or '' if it is unreadable, as the files in /proc of an ended process are. */
export function textOrEmpty(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}
