import { statSync } from 'node:fs';
import { dirname } from 'node:path';

/** Returns the path itself, or else the nearest folder above it that exists and that this user can see. */
export function nearestExisting(path: string): string {
  try {
    statSync(path); // unlike `existsSync`, this uses the effective user's permissions
    return path;
  } catch {
    return dirname(path) === path ? path : nearestExisting(dirname(path));
  }
}
