/** Runs a whole cluster in the calling process. This entry loads the store, the API server and the kubelet. */
export { fitsOneProcess, runWholeCluster } from './components/whole-cluster.ts';
export { beginWithSnapshotFile, saveSnapshotFile } from './snapshots/snapshot-file.ts';
export { Snapshots } from './snapshots/snapshots.ts';
export type { StoredState } from './snapshots/stored-state.ts';
