import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { removeAsRoot } from '../../../node/namespaces/container-files.ts';
import { namesIn } from './folder-content.ts';

/** The folders of a node in which containers can have files. */
const ofNode = /^(kubelet|log|run|tmp|cni-config|cni-plugins)$/;
const ofVolumes = /^pvc-/;

/**
 * Returns the subfolders of `dataDir` that survived a non-root `rm -r`, since they hold files owned by containers.
 * Returns an empty list if `dataDir` also holds anything else.
 */
export function leftoverFolders(dataDir: string): string[] {
  const names = namesIn(dataDir);
  const isLeft = (name: string): boolean => {
    if (!/^node-(\d+|volumes)$/.test(name)) return false;
    const inside = namesIn(join(dataDir, name));
    return inside.length > 0 && inside.every((each) => (name === 'node-volumes' ? ofVolumes : ofNode).test(each));
  };
  return names.every(isLeft) ? names.map((name) => join(dataDir, name)) : [];
}

/**
 * Deletes the folders that `leftoverFolders` finds. Returns false if it finds no such folders, or they cannot be
 * deleted.
 */
export async function deleteLeftoverFolders(dataDir: string): Promise<boolean> {
  const folders = leftoverFolders(dataDir);
  if (folders.length === 0) return false;
  await removeAsRoot(folders);
  return readdirSync(dataDir).length === 0;
}
