import { readFileSync } from 'node:fs';
import { access, chmod, constants, mkdir, stat } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { checkWritableFolder } from '../../base/files/check-writable.ts';
import { fault, type Finding } from '../../base/system/finding.ts';
import { ImageError } from './image-error.ts';

/** True for the host's root user. Checks uid_map too, because any user can have uid 0 in a user namespace. */
function isRoot(): boolean {
  if (process.getuid?.() !== 0) return false;
  try {
    return /^\s*0\s+0\s/.test(readFileSync('/proc/self/uid_map', 'utf8'));
  } catch {
    return true;
  }
}

/** Returns the folder of the image store that a user's nodes and clusters share. */
export function imagesFolder(
  { KUORUM_IMAGES, XDG_DATA_HOME, HOME }: NodeJS.ProcessEnv = process.env,
  isOfRoot = isRoot(),
): string {
  if (KUORUM_IMAGES) return resolve(KUORUM_IMAGES);
  if (isOfRoot) return '/var/lib/kuorum/images';
  return join(XDG_DATA_HOME || join(HOME || homedir(), '.local/share'), 'kuorum/images');
}

/** Returns a fault if this user can neither write to the store nor create it. */
export function imagesFolderFault(store = imagesFolder()): Finding | undefined {
  try {
    checkWritableFolder(store);
    return undefined;
  } catch (error) {
    const text = `this user cannot write to the image store ${store} (${(error as NodeJS.ErrnoException).code})`;
    return fault('image store', text, 'Set KUORUM_IMAGES to a writable folder');
  }
}

const parts = ['blobs', 'layers', 'leases', 'names', 'uses', 'incoming'];

/**
 * Creates a store's folders and makes them private, so that other users cannot read private images or run set-uid
 * programs in them. If the user chose the path, the top folder keeps its mode, as it may hold other files.
 */
export async function makeStoreFolders(store: string): Promise<void> {
  const own = [...(store.endsWith('/kuorum/images') ? [store] : []), ...parts.map((name) => join(store, name))];
  for (const folder of own) {
    await mkdir(folder, { recursive: true, mode: 0o700 });
    if (((await stat(folder)).mode & 0o077) !== 0) await chmod(folder, 0o700);
  }
}

/**
 * Throws if a running node has lost its store. A node can write to the store only through a mount, and a new folder at
 * the same path does not get that mount.
 */
export async function requireStoreFolders(store: string): Promise<void> {
  try {
    await Promise.all(parts.map((name) => access(join(store, name), constants.W_OK)));
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code !== 'ENOENT' && code !== 'EROFS') throw error;
    const cure = 'Run `kuorum down` and `kuorum up`, then load your own images again';
    throw new ImageError('unavailable', `the image store ${store} was deleted or became read-only. ${cure}`);
  }
}
