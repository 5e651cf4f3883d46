import { readdir, rm, rmdir, unlink } from 'node:fs/promises';
import { undefinedUnlessShortage } from '../system/shortage.ts';

const unlinksMax = 64;

/**
 * Removes a folder like `rm -rf`, a few files at a time. Node.js's `rm` starts on all files at once, which blocks the
 * event loop for seconds if there are 100,000. If a part cannot be removed, it removes the rest and then rejects.
 */
export async function removeFolder(folder: string | Buffer): Promise<void> {
  // `rmdir` fails with other codes for a symlink or a mount point, whose files must stay
  const code = await rmdir(folder).catch((error: unknown) => (error as NodeJS.ErrnoException).code);
  // names are bytes, because they need not be valid UTF-8
  const names = code === 'ENOTEMPTY' ? ((await readdir(folder, 'buffer').catch(undefinedUnlessShortage)) ?? []) : [];
  const prefix = Buffer.concat([Buffer.from(folder), Buffer.from('/')]);
  let failure: Error | undefined;
  for (let i = 0; i < names.length; i += unlinksMax) {
    const paths = names.slice(i, i + unlinksMax).map((name) => Buffer.concat([prefix, name]));
    const left: Buffer[] = [];
    await Promise.all(paths.map((path) => unlink(path).catch(() => left.push(path))));
    for (const path of left) await removeFolder(path).catch((error: unknown) => (failure ??= error as Error));
  }
  if (failure !== undefined) throw failure;
  await rm(folder, { recursive: true, force: true });
}
