import { makeFolderSync } from '../../../base/files/make-folder.ts';
import {
  chownSync,
  closeSync,
  existsSync,
  lstatSync,
  openSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  rmSync,
  statSync,
} from 'node:fs';
import { homedir } from 'node:os';
import { delimiter, dirname, join, resolve } from 'node:path';
import { yamlText } from '../../../base/text/yaml-text.ts';
import { UserError } from '../../../base/user-error.ts';
import { writeWholeSync } from '../../../base/files/write-whole.ts';

/** Returns the files that kubectl reads, in its order: those in $KUBECONFIG, or ~/.kube/config. */
export function kubeconfigPaths(environment: NodeJS.ProcessEnv = process.env): string[] {
  const listed = (environment['KUBECONFIG'] ?? '').split(delimiter).filter((path) => path !== '');
  const paths = listed.length > 0 ? listed : [join(environment['HOME'] || homedir(), '.kube', 'config')];
  return [...new Set(paths.map((path) => resolve(path)))];
}

/** Chooses which file to write, like kubectl and kind: the first path that exists, or the last path if none exists. */
export const placeToWrite = (paths: readonly string[]): string =>
  paths.find((path) => existsSync(path)) ?? paths.at(-1) ?? '';

/** Returns '' if there is no file. */
export const readKubeconfig = (path: string): string => (existsSync(path) ? yamlText(readFileSync(path)) : '');

/** Thrown if another program holds the kubeconfig's lock file. kubectl, Helm and kind hold it, but only briefly. */
export class KubeconfigLockedError extends UserError {
  constructor(lock: string) {
    super(
      `another program is changing this kubeconfig: ${lock} exists. Try again, or delete that file if no such program is running`,
    );
  }
}

function acquireLock(lock: string): void {
  try {
    closeSync(openSync(lock, 'wx', 0o600));
  } catch (error) {
    throw (error as NodeJS.ErrnoException).code === 'EEXIST' ? new KubeconfigLockedError(lock) : error;
  }
}

/** Restores the owner, because a write by root would otherwise leave a user's kubeconfig owned by root. */
function restoreOwner(path: string, { uid, gid }: { uid: number; gid: number }): void {
  if (process.getuid?.() === 0) chownSync(path, uid, gid);
}

/** Follows symlinks, also to a file that does not exist yet, so that a write keeps the links. */
function targetOf(path: string): string {
  // statSync throws if the links form a loop
  if (statSync(path, { throwIfNoEntry: false }) !== undefined) return realpathSync(path);
  if (lstatSync(path, { throwIfNoEntry: false }) === undefined) return path;
  return targetOf(resolve(realpathSync(dirname(path)), readlinkSync(path)));
}

/**
 * Replaces the file's text atomically, under the lock. It sets mode 0600, because the file has private keys.
 * Throws a KubeconfigLockedError if another program holds the lock. Returns true if the text has changed.
 */
export function changeKubeconfig(path: string, change: (source: string) => string): boolean {
  makeFolderSync(dirname(path), 0o700);
  const lock = `${path}.lock`;
  acquireLock(lock);
  try {
    const target = targetOf(path);
    const before = readKubeconfig(target);
    const after = change(before);
    if (after === before) return false;
    const owner = statSync(existsSync(target) ? target : dirname(target));
    writeWholeSync(target, after);
    restoreOwner(target, owner);
    return true;
  } finally {
    rmSync(lock, { force: true });
  }
}
