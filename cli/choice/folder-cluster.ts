import { existsSync } from 'node:fs';
import { dataDirOf, loadState } from '../../cluster/files.ts';
import type { ClusterPlace, Layout } from '../../cluster/files.ts';

/** Returns the cluster that --data-dir or --file selects, or else the current folder's cluster, if there is one. */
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
