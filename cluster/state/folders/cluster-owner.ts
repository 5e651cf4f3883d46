/**
 * A cluster belongs to the user who made it. The owner of its folder does not count, because root may make a cluster in
 * another user's folder, as in a container with a mounted volume.
 */
import { closeSync, mkdtempSync, openSync, rmdirSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { nearestExisting } from '../../../base/files/nearest-existing.ts';
import { textOrEmpty } from '../../../base/system/text-or-empty.ts';
import { userNameIn } from '../../../base/system/user-name.ts';
import { shellQuote } from '../../../base/text/shell-quote.ts';
import { UserError } from '../../../base/user-error.ts';
import { linkTarget } from './linked-folder.ts';

/** Thrown if this user has no access to a cluster. */
export class NoAccessError extends UserError {}

export const isDenied = (error: unknown): boolean =>
  ['EACCES', 'EPERM'].includes((error as NodeJS.ErrnoException).code ?? '');

/** Undefined if the path is missing, or lies in a folder that this user may not enter. */
function ownerOf(path: string): number | undefined {
  try {
    return statSync(path).uid;
  } catch {
    return undefined;
  }
}

const userName = (uid: number): string => userNameIn(textOrEmpty('/etc/passwd'), uid) ?? `user ${uid}`;

/** Returns the uid that new files get. On NFS with root_squash or a folder shared with a VM, it may not be ours. */
function ownerOfNewFiles(folder: string): number | undefined {
  try {
    const probe = mkdtempSync(join(folder, '.kuorum-owner-'));
    const { uid } = statSync(probe);
    rmdirSync(probe);
    return uid;
  } catch {
    return undefined;
  }
}

/** True under sudo. Plain root may use any cluster, because a CI cache may have changed the owner of root's files. */
export const isSudo = (): boolean => process.geteuid?.() === 0 && Number(process.env['SUDO_UID']) > 0;

/** If sudo runs this process, and its files would lock out the owner of `path`, returns that owner's name. */
function ownerBesideRoot(path: string): string | undefined {
  const uid = isSudo() ? ownerOf(path) : undefined;
  return uid === undefined || uid === 0 || uid === ownerOfNewFiles(dirname(path)) ? undefined : userName(uid);
}

/** True if sudo runs this process, and the cluster belongs to another user. */
export const isRootOnUsersCluster = (dataDir: string): boolean =>
  ownerBesideRoot(join(dataDir, 'cluster.json')) !== undefined;

/** Throws if sudo runs this process, and `path` shows that `what` belongs to another user. */
export function refuseRootAt(path: string, what: string): void {
  const owner = ownerBesideRoot(path);
  if (owner === undefined) return;
  throw new UserError(
    `${what} belongs to ${owner}, and files of root would break it. Run this command as ${owner}, without sudo`,
  );
}

/** Throws if sudo is about to write into another user's cluster, or to start its processes. */
export const refuseRoot = (dataDir: string): void =>
  refuseRootAt(join(dataDir, 'cluster.json'), `the cluster in ${dataDir}`);

/** Says who owns a cluster's file that this user may not read, and how to get access. */
export function noAccessText(path: string): string {
  const closed = nearestExisting(path);
  const { uid } = statSync(closed);
  const problem = `this user has no access to ${closed}, which belongs to ${userName(uid)}`;
  const me = process.geteuid?.();
  if (uid === me) return `${problem}. Run \`chmod u+rwX ${shellQuote(closed)}\``;
  const above = dirname(closed);
  const dataDir = [above, dirname(above)].find((folder) => ownerOf(join(folder, 'pki')) === me);
  if (dataDir === undefined) return `${problem}. Run the command as ${userName(uid)}, or use another folder`;
  // skip volumes, because their files must keep the owners that containers gave them
  const cure = `sudo find -H ${shellQuote(dataDir)} -name '*volumes' -prune -o -user ${uid} -exec chown -h ${me} {} +`;
  return `${problem}. Take back the cluster's files, except for volumes, with \`${cure}\``;
}

function isReadDenied(path: string): boolean {
  try {
    closeSync(openSync(path, 'r'));
    return false;
  } catch (error) {
    return isDenied(error);
  }
}

/** Throws if this user may not enter the cluster's folder, or if another user made the cluster and keeps it private. */
export function refuseInaccessible(folder: string): void {
  const dataDir = linkTarget(folder) ?? folder;
  const stateFile = join(dataDir, 'cluster.json');
  const me = process.geteuid?.();
  // in the user's own cluster, the code that reads the file reports the error, so that `down` still works
  if (!isReadDenied(stateFile) || ownerOf(join(dataDir, 'pki')) === me) return;
  const closed = nearestExisting(stateFile);
  const { uid } = statSync(closed);
  const isCluster = closed === stateFile || dataDir !== folder || closed.endsWith('/.kuorum');
  if (uid === me || !isCluster) throw new NoAccessError(noAccessText(stateFile));
  const use = uid === 0 ? 'with sudo' : `as ${userName(uid)}`;
  throw new NoAccessError(
    `${userName(uid)} made the cluster in ${folder}, and this user has no access to it. ` +
      `Run the command ${use}, or delete the cluster and its data with \`sudo kuorum reset --data-dir ${shellQuote(folder)}\``,
  );
}
