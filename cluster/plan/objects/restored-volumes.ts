/**
 * A backup has the PersistentVolumes, but not their files. So each volume records where its files are, and a cluster
 * that is restored in another folder copies them from there.
 */
import { existsSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import type { PersistentVolume } from '../../../api/types/core-v1.ts';
import { provisionedBy } from '../../../api/volumes/binding.ts';
import { lastPathOf, localProvisioner, volumesFolderAnnotation } from '../../../api/volumes/local-volumes.ts';
import { systemClock } from '../../../base/clock.ts';
import { makeFolderSync } from '../../../base/files/make-folder.ts';
import { ifFound } from '../../../client/api-errors.ts';
import { persistentVolumes } from '../../../client/resources.ts';
import { keyOf, type KubeClient } from '../../../client/types.ts';
import { madeFileOf, makeVolumeFolder } from '../../../node/kubelet/volumes/local-volumes.ts';
import { copyAsRoot } from '../../../node/namespaces/container-files.ts';
import type { ReportProgress } from '../../members/set-aside.ts';
import { runningComponents } from '../../processes/processes.ts';
import type { Layout } from '../../state/layout/layout.ts';
import { findState } from '../../state/layout/state.ts';
import { untilAnswered } from './first-objects.ts';

/** Returns the volumes of the default StorageClass whose last known path is outside the cluster's folder of volumes. */
async function volumesElsewhere(client: KubeClient, { volumesDir }: Layout): Promise<PersistentVolume[]> {
  const { items } = await client.resource(persistentVolumes).list();
  return items
    .filter(({ metadata }) => metadata?.annotations?.[provisionedBy] === localProvisioner)
    .filter((volume) => !lastPathOf(volume).startsWith(`${volumesDir}/`));
}

function isRunning(dataDir: string): boolean {
  try {
    const layout = findState(dataDir);
    return layout !== undefined && runningComponents(layout).length > 0;
  } catch {
    return false; // a damaged cluster may be the reason for the restore
  }
}

/** Copies the files of restored volumes. If they are gone, a volume counts as missing, unless it `mayBeEmpty`. */
export async function copyRestoredVolumes(
  client: KubeClient,
  layout: Layout,
  say: ReportProgress,
  copied: (from: string, ms: number) => void,
  mayBeEmpty = false,
): Promise<void> {
  // A multi-machine cluster copied its volumes at its first start, before any machine joined. A volume outside this
  // data folder may now be in use by another machine that shares this disk.
  if (layout.config.machines !== undefined) return;
  for (const volume of await untilAnswered(() => volumesElsewhere(client, layout))) {
    const name = keyOf(volume);
    const from = lastPathOf(volume);
    // any user who may create volumes can choose this path, so copy only from Kuorum's volume folders
    const [, source] = /^(.*)\/(?:node-volumes|node-\d+\/volumes)\/pvc-[-0-9a-f]+$/.exec(from) ?? [];
    if (source === undefined || source === layout.dataDir || basename(from) !== name) continue;
    const to = join(layout.volumesDir, name);
    if (!existsSync(from)) {
      if (mayBeEmpty && !existsSync(to)) await makeVolumeFolder(to);
      continue;
    }
    if (existsSync(to)) say(`Volume ${name} uses its files in this cluster, not those in ${from}`);
    // if this cluster had the volume and deleted it, the other cluster's files are not the volume's latest data
    if (existsSync(to) || existsSync(madeFileOf(layout.volumesDir, name))) continue;
    const began = systemClock.monotonicMs();
    makeFolderSync(layout.volumesDir, 0o755);
    await copyAsRoot(from, ['.'], to);
    copied(from, systemClock.monotonicMs() - began);
    if (isRunning(source))
      say(`Warning: the cluster of ${from} is running. If a pod wrote to that volume, the copy may be inconsistent`);
  }
}

/** Records that volumes were moved or copied into the cluster's folder, both there and in their objects. */
export async function noteVolumeFolders(client: KubeClient, layout: Layout): Promise<void> {
  const annotations = { [volumesFolderAnnotation]: layout.volumesDir };
  for (const name of (await volumesElsewhere(client, layout)).map(keyOf)) {
    if (!existsSync(join(layout.volumesDir, name))) continue;
    const made = madeFileOf(layout.volumesDir, name);
    makeFolderSync(dirname(made), 0o755);
    writeFileSync(made, '');
    await ifFound(client.resource(persistentVolumes).patch(name, 'merge', { metadata: { annotations } }));
  }
}
