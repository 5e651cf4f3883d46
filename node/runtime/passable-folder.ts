import { chmod, mkdir } from 'node:fs/promises';

/** Makes a folder that users of pods can pass through to their own files, but cannot list. */
export async function makeTraversable(folder: string): Promise<void> {
  await mkdir(folder, { recursive: true });
  await chmod(folder, 0o711);
}
