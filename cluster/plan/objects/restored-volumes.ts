import { existsSync, renameSync } from 'node:fs';
import { basename, join } from 'node:path';
import { provisionedBy } from '../../../api/volumes/binding.ts';
import { localProvisioner } from '../../../api/volumes/local-volumes.ts';
import { systemClock } from '../../../base/clock.ts';
import { persistentVolumes } from '../../../client/resources.ts';
import type { KubeClient } from '../../../client/types.ts';
import { copyAsRoot, removeAsRoot } from '../../../node/namespaces/container-files.ts';
import { makeFolderSync } from '../../../base/files/make-folder.ts';
import type { Layout } from '../../state/layout/layout.ts';
import { untilAnswered } from './first-objects.ts';

/**
 * After a backup is restored into a different data directory, copies the volumes' files from their old location. A
 * backup has the PersistentVolumes, but not their files. If those are gone, the node reports the volume as missing.
 */
export async function copyRestoredVolumes(
  client: KubeClient,
  layout: Layout,
  copied: (from: string, ms: number) => void,
): Promise<void> {
  // A multi-machine cluster copied its volumes at its first start, before any machine joined. A volume outside this
  // data folder may now be in use by another machine that shares this disk.
  if (layout.config.machines !== undefined) return;
  const folder = layout.volumesDir;
  const { items } = await untilAnswered(() => client.resource(persistentVolumes).list());
  for (const { metadata, spec } of items) {
    const name = metadata?.name ?? '';
    const from = spec?.hostPath?.path ?? '';
    // any user who may create volumes can choose this path, so copy only from Kuorum's volume folders
    const isOurs = metadata?.annotations?.[provisionedBy] === localProvisioner && basename(from) === name;
    if (!isOurs || !/\/(node-volumes|node-\d+\/volumes)\/pvc-[-0-9a-f]+$/.test(from)) continue;
    const to = join(folder, name);
    if (from.startsWith(`${layout.dataDir}/`) || existsSync(to) || !existsSync(from)) continue;
    const began = systemClock.monotonicMs();
    const partial = `${to}.partial`;
    makeFolderSync(folder, 0o755);
    if (existsSync(partial)) await removeAsRoot([partial]);
    await copyAsRoot([`${from}/.`], partial);
    renameSync(partial, to);
    copied(from, systemClock.monotonicMs() - began);
  }
}
