import { existsSync } from 'node:fs';
import { moveFolder } from '../../../base/files/data-folder.ts';
import { forgetRun } from '../../processes/processes.ts';
import type { Layout } from '../../state/layout/layout.ts';
import { noteRestored } from '../../state/layout/state.ts';
import { setReplicaRole } from '../replica-roles.ts';
import { setAside, type ReportProgress } from '../set-aside.ts';

/** Returns the temporary folder that holds a replica's restored store until the stores are swapped. */
export const restoredDirOf = ({ dataDir }: Layout, name: string): string => `${dataDir}/${name}.restored`;

/** Replaces the old stores by the restored ones. */
export function swapInRestoredStores(layout: Layout, say: ReportProgress): void {
  for (const { name, dir } of layout.replicas) {
    if (existsSync(restoredDirOf(layout, name))) {
      forgetRun(layout, name); // the last run may have ended because the old store was damaged
      const aside = setAside(dir, 'before-restore');
      if (aside !== undefined) say(`moved ${dir} to ${aside}`);
      moveFolder(restoredDirOf(layout, name), dir);
    }
    setReplicaRole(layout, name, undefined);
  }
  noteRestored(layout);
}
