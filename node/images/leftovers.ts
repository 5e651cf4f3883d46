import { readdir, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { systemClock } from '../../base/clock.ts';
import { isGeneratedName } from '../../base/files/generated-name.ts';

/** The age at which a file counts as abandoned. No download or unpacking takes that long. */
const abandonedMs = 24 * 60 * 60 * 1000;

/** Returns the names of the folder's entries that were last modified more than `ageMs` ago. */
export async function abandonedIn(folder: string, ageMs = abandonedMs): Promise<string[]> {
  const nowMs = systemClock.nowMs();
  const names = await readdir(folder);
  const found = await Promise.all(names.map((name) => stat(join(folder, name)).catch(() => undefined)));
  return names.filter((_, i) => nowMs - (found[i]?.mtimeMs ?? nowMs) > ageMs);
}

export async function removeAbandoned(folder: string, ageMs?: number): Promise<void> {
  for (const name of (await abandonedIn(folder, ageMs)).filter(isGeneratedName))
    await rm(join(folder, name), { recursive: true, force: true });
}
