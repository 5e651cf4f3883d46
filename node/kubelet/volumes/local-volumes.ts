import { randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { chmod, readlink, rm, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Node, PersistentVolume } from '../../../api/types/core-v1.ts';
import { removalAnnotation, removalsOf, volumesIdAnnotation } from '../../../api/volumes/local-volumes.ts';
import { makeFolder } from '../../../base/files/make-folder.ts';
import { shellQuote } from '../../../base/text/shell-quote.ts';
import { nodes } from '../../../client/resources.ts';
import type { KubeClient } from '../../../client/types.ts';
import { MissingSourceError } from '../sources/missing-source.ts';

/**
 * The volumes of the default StorageClass.
 * The node finds them by name and not by their recorded path, because the cluster's folder may have been moved.
 *
 *     pvc-…/         a volume's folder, created when the first pod uses it
 *     .made/id       a symlink whose target is a random id. The provisioner annotates new volumes with this id
 *     .made/pvc-…    an empty file for each volume that was ever made here
 *
 * A volume without a folder counts as new only if its annotation matches `.made/id` and `.made` has no file for it.
 * Otherwise its data is lost or on another machine. The file outlasts its volume, because a backup of any age may bring
 * the PersistentVolume back. Without the file, its pod would silently start with an empty folder.
 */
export class LocalVolumes {
  readonly folder: string;
  readonly id: string;
  /** the folders to search for volumes. They include the node's own folder, where older versions kept volumes */
  readonly #folders: readonly string[];

  private constructor(folder: string, own: string, id: string) {
    this.folder = folder;
    this.id = id;
    this.#folders = [...new Set([folder, own])];
  }

  /** Volumes are stored in the folder `shared` if it is given, and otherwise in the kubelet's `dataDir`. */
  static async open(dataDir: string, shared?: string): Promise<LocalVolumes> {
    const own = join(dataDir, 'volumes');
    const folder = shared ?? own;
    await makeFolder(join(folder, '.made'), 0o755);
    const link = join(folder, '.made', 'id');
    // a symlink is created atomically with its target, so nodes that start together get the same id
    await symlink(randomUUID(), link).catch((error: unknown) => {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    });
    return new LocalVolumes(folder, own, await readlink(link));
  }

  /** Resolves with the volume's folder. Rejects if its data is missing, unless the pod that uses it is simulated. */
  async folderOf({ metadata, spec }: PersistentVolume, isSimulated = false): Promise<string> {
    const { name = '', annotations } = metadata ?? {};
    const made = join(this.folder, '.made', name);
    const isNew = annotations?.[volumesIdAnnotation] === this.id && !existsSync(made);
    const found = this.#folders.map((folder) => join(folder, name)).find(existsSync);
    const path = found ?? join(this.folder, name);
    if (isNew) {
      await makeFolder(path);
      await chmod(path, 0o777); // containers may run as any user
      await writeFile(made, '');
    } else if (found === undefined && !isSimulated) {
      const former = spec?.hostPath?.path === path ? '' : ` It was made at ${spec?.hostPath?.path}.`;
      throw new MissingSourceError(
        `the data of volume "${name}" is missing.${former} Copy it to ${path}, or begin with an empty volume: mkdir -m 777 ${shellQuote(path)}`,
      );
    }
    return path;
  }

  /**
   * Removes the volume folders that the provisioner lists in the Node's annotations, and confirms each removal in the
   * annotations.
   */
  async removeRequested(client: KubeClient, node: Node): Promise<void> {
    const names = removalsOf(node.metadata?.annotations, 'remove');
    if (names.length === 0) return;
    const paths = names.flatMap((name) => this.#folders.map((folder) => join(folder, name)));
    for (const path of paths) await rm(path, { recursive: true, force: true });
    const annotations = Object.fromEntries(names.map((name) => [removalAnnotation(name), 'removed']));
    await client.resource(nodes).patch(node.metadata?.name ?? '', 'merge', { metadata: { annotations } });
  }
}
