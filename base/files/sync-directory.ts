import { open } from 'node:fs/promises';

/** Makes a directory's entries durable. An fsync of a new or renamed file does not make its directory entry durable. */
export async function syncDirectory(path: string): Promise<void> {
  const directory = await open(path, 'r');
  try {
    await directory.sync();
  } finally {
    await directory.close();
  }
}
