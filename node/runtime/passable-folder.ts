import { chmod, mkdir } from 'node:fs/promises';

/** Makes a folder that a pod's processes can traverse to reach their own files, whatever their UID, but cannot list. */
export async function makeTraversable(folder: string): Promise<void> {
  await mkdir(folder, { recursive: true });
  await chmod(folder, 0o711);
}
