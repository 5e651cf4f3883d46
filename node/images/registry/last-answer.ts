import { statSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

const fileIn = (imagesFolder: string): string => join(imagesFolder, 'registry-answered');

/** Saves the time at which a registry answered. */
export async function noteAnswer(imagesFolder: string): Promise<void> {
  const text = 'A registry answered when this file was last written.\n';
  await writeFile(fileIn(imagesFolder), text).catch(() => {}); // if the disk is full, the pull reports that
}

/** Returns when a registry last answered a pull into this folder, in ms since 1970, or 0. */
export const lastAnswerMs = (imagesFolder: string): number =>
  statSync(fileIn(imagesFolder), { throwIfNoEntry: false })?.mtimeMs ?? 0;
