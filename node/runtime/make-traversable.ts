import { chmod, mkdir } from 'node:fs/promises';

/** Creates a folder that any UID can traverse but not list, so that a pod's processes can reach their own files. */
export async function makeTraversable(folder: string): Promise<void> {
  await mkdir(folder, { recursive: true });
  await chmod(folder, 0o711);
}
