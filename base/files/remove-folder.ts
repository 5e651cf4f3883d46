import { lstat, readdir, rm, unlink } from 'node:fs/promises';

const unlinksMax = 64;

/**
 * Removes a folder like `rm -rf`, a few files at a time. Node.js's `rm` starts on all files at once, which blocks the
 * event loop for seconds if there are 100,000.
 */
export async function removeFolder(folder: string | Buffer): Promise<void> {
  const found = await lstat(folder).catch(() => undefined);
  // names are bytes, because they need not be valid UTF-8
  const names = found?.isDirectory() ? await readdir(folder, 'buffer').catch(() => []) : [];
  const prefix = Buffer.concat([Buffer.from(folder), Buffer.from('/')]);
  for (let i = 0; i < names.length; i += unlinksMax) {
    const paths = names.slice(i, i + unlinksMax).map((name) => Buffer.concat([prefix, name]));
    const left: Buffer[] = [];
    await Promise.all(paths.map((path) => unlink(path).catch(() => left.push(path))));
    for (const path of left) await removeFolder(path);
  }
  await rm(folder, { recursive: true, force: true });
}
