import { existsSync } from 'node:fs';
import { isSingleProcess, otherClusterOnPorts } from '../../cluster/cluster.ts';
import { dataDirOf, loadState, NoAccessError, type ClusterPlace, type Layout } from '../../cluster/files.ts';

/** Returns the cluster that --data-dir or --file selects, or else the current folder's cluster, if there is one. */
export function folderCluster(place: ClusterPlace): Layout | undefined {
  const isNamed = place.dataDir !== undefined || place.file !== undefined;
  let dataDir: string | undefined;
  try {
    dataDir = dataDirOf(place);
    return isNamed || existsSync(dataDir) ? loadState(dataDir) : undefined;
  } catch (error) {
    // ignore a broken cluster in this folder, because the command may target another one
    if (!isNamed && (dataDir !== undefined || error instanceof NoAccessError)) return undefined;
    throw error;
  }
}

/** True if the replicas of `layout` are those behind `server`. Clusters in different folders can have the same port. */
export const hasReplicasAt = (layout: Layout, server: string | undefined): boolean =>
  layout.balancerUrl === server && !isSingleProcess(layout) && otherClusterOnPorts(layout) === undefined;
