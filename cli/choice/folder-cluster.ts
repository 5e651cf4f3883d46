import { existsSync } from 'node:fs';
import type { Layout } from '../../cluster/cluster.ts';
import { loadState } from '../../cluster/layout/state.ts';
import { dataDirOf } from './data-dir.ts';
import type { ClusterPlace } from './data-dir.ts';

/** Returns the cluster in this folder, if there is one. */
export function folderCluster(place: ClusterPlace): Layout | undefined {
  const dataDir = dataDirOf(place);
  const isNamed = place.dataDir !== undefined || place.file !== undefined;
  if (!isNamed && !existsSync(dataDir)) return undefined;
  try {
    return loadState(dataDir);
  } catch (error) {
    if (isNamed) throw error;
    return undefined;
  }
}
