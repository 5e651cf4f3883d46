import { readdir, rm, rmdir, unlink } from 'node:fs/promises';

const unlinksAtOnceMax = 64;

/**
 * Removes a file or folder, like `rm -rf`. Node's recursive `rm` starts on all files at once, which takes 2 KB of
 * memory for each, and makes all other file operations of the process wait.
 */
export async function removeTree(path: string | Buffer): Promise<void> {
  try {
    return await rmdir(path);
  } catch (error) {
    // A symlink or a mount point has another code, so the files behind it stay.
    if ((error as NodeJS.ErrnoException).code === 'ENOTEMPTY') await removeEntries(Buffer.from(path));
  }
  await rm(path, { recursive: true, force: true });
}

async function removeEntries(folder: Buffer): Promise<void> {
  // Latin-1 preserves names that are not valid UTF-8. If the folder is unreadable, the caller's `rm` reports that.
  const names = await readdir(folder, 'latin1').catch(() => []);
  const pathOf = (name: string): Buffer => Buffer.concat([folder, Buffer.from(`/${name}`, 'latin1')]);
  while (names.length > 0) {
    const paths = names.splice(-unlinksAtOnceMax).map(pathOf);
    const remaining = await Promise.all(paths.map((path) => unlink(path).catch(() => path)));
    for (const path of remaining) if (path) await removeTree(path);
  }
}
