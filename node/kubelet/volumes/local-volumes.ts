import { randomUUID } from 'node:crypto';
import { existsSync, readlinkSync, symlinkSync } from 'node:fs';
import { chmod, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { Node, PersistentVolume } from '../../../api/types/core-v1.ts';
import { lastPathOf, removalAnnotation, removalsOf, volumesIdAnnotation } from '../../../api/volumes/local-volumes.ts';
import { makeFolder, makeFolderSync } from '../../../base/files/make-folder.ts';
import { removeFolder } from '../../../base/files/remove-folder.ts';
import { shellQuote } from '../../../base/text/shell-quote.ts';
import { nodes } from '../../../client/resources.ts';
import type { KubeClient } from '../../../client/types.ts';
import { MissingSourceError } from '../sources/missing-source.ts';
import { tryEach } from '../../../base/try-each.ts';

function maybeReadLink(link: string): string | undefined {
  try {
    return readlinkSync(link);
  } catch {
    return undefined;
  }
}

export async function makeVolumeFolder(path: string): Promise<void> {
  await makeFolder(path);
  await chmod(path, 0o777); // containers may run as any user
}

/** Returns the path of the empty file that records that `folder` has or had the volume. */
export const madeFileOf = (folder: string, name: string): string => join(folder, '.made', name);

/**
 * The volumes of the default StorageClass.
 * The node finds them by name and not by their recorded path, because the cluster's folder may have been moved.
 *
 *     pvc-…/         a volume's folder, created when the first pod uses it
 *     .made/id       a symlink whose target is a random id. The provisioner annotates new volumes with this id
 *     .made/pvc-…    an empty file for each volume that was ever here
 *
 * A volume without a folder counts as new only if its annotation matches `.made/id` and `.made` has no file for it.
 * Otherwise its data is lost or on another machine. We keep `.made/pvc-…` after the volume is deleted, because
 * restoring a backup may bring the PersistentVolume back. Its pod must not silently start with an empty folder then.
 */
export class LocalVolumes {
  readonly folder: string;
  /** the folders to search for volumes. They include the node's own folder, where older versions kept volumes */
  readonly #folders: readonly string[];
  /** the volumes that are being removed. That can take minutes, and each heartbeat of the node asks again */
  readonly #removing = new Set<string>();

  private constructor(folder: string, own: string) {
    this.folder = folder;
    this.#folders = [...new Set([folder, own])];
  }

  /** Volumes are stored in the folder `shared` if it is given, and otherwise in the kubelet's `dataDir`. */
  static async open(dataDir: string, shared?: string): Promise<LocalVolumes> {
    const own = join(dataDir, 'volumes');
    const folder = shared ?? own;
    await makeFolder(join(folder, '.made'), 0o755);
    return new LocalVolumes(folder, own);
  }

  /** Recreates a volume's deleted folder, empty, so that pods can mount it. Skips volumes never made in `folder`. */
  static async maybeRemake(folder: string, name: string): Promise<void> {
    const path = join(folder, name);
    if (!existsSync(path) && existsSync(madeFileOf(folder, name))) await makeVolumeFolder(path);
  }

  /**
   * The id in `.made/id`; undefined while it cannot be created. It is never cached: after `.made` was deleted, the old
   * id would make every lost volume count as new.
   */
  get id(): string | undefined {
    const link = join(this.folder, '.made', 'id');
    const id = maybeReadLink(link);
    if (id !== undefined) return id;
    try {
      // create no parent folders, so that a deleted cluster stays deleted
      for (const folder of [this.folder, dirname(link)]) makeFolderSync(folder, 0o755, true);
      symlinkSync(randomUUID(), link);
    } catch {
      // another node may have been first. A symlink is created atomically with its target, so all get the same id
    }
    return maybeReadLink(link);
  }

  /** True if `path` is the folder of one of these volumes. */
  has(path: string): boolean {
    return this.#folders.includes(dirname(path));
  }

  /** Resolves with the volume's folder. Rejects if its data is missing, unless the pod that uses it is simulated. */
  async folderOf(volume: PersistentVolume, isSimulated = false): Promise<string> {
    const { name = '', annotations } = volume.metadata ?? {};
    const made = madeFileOf(this.folder, name);
    const id = annotations?.[volumesIdAnnotation];
    const isNew = id !== undefined && !existsSync(made) && id === this.id;
    const found = this.#folders.map((folder) => join(folder, name)).find(existsSync);
    const path = found ?? join(this.folder, name);
    if (isNew) {
      await makeVolumeFolder(path);
      await writeFile(made, '');
    } else if (found === undefined && !isSimulated) {
      const former = lastPathOf(volume) === path ? '' : ` It was last at ${lastPathOf(volume)}.`;
      throw new MissingSourceError(
        `the data of volume "${name}" is missing.${former} Copy it to ${path}, or begin with an empty volume: mkdir -m 777 ${shellQuote(path)}`,
      );
    }
    return path;
  }

  /**
   * Removes the volume folders that the provisioner lists in the Node's annotations, and confirms each removal in the
   * annotations. Rejects if a volume cannot be removed, after it has removed the others.
   */
  async removeRequested(client: KubeClient, { metadata }: Node): Promise<void> {
    const names = removalsOf(metadata?.annotations, 'remove').filter((name) => !this.#removing.has(name));
    for (const name of names) this.#removing.add(name);
    await tryEach(names, async (name) => {
      try {
        for (const folder of this.#folders) await removeFolder(join(folder, name));
        const annotations = { [removalAnnotation(name)]: 'removed' };
        await client.resource(nodes).patch(metadata?.name ?? '', 'merge', { metadata: { annotations } });
      } finally {
        this.#removing.delete(name);
      }
    });
  }
}
