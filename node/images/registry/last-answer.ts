import { statSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

const fileIn = (imagesFolder: string): string => join(imagesFolder, 'registry-answered');

/** Records that a registry has just responded. The time is stored as a file's modification time. */
export async function noteAnswer(imagesFolder: string): Promise<void> {
  const text = 'A registry answered when this file was last written.\n';
  await writeFile(fileIn(imagesFolder), text).catch(() => {}); // if the disk is full, the pull reports that
}

/** Returns when a registry last responded during a pull into this folder, in ms since 1970; 0 if none ever did. */
export const lastAnswerMs = (imagesFolder: string): number =>
  statSync(fileIn(imagesFolder), { throwIfNoEntry: false })?.mtimeMs ?? 0;
