/** Runs a whole cluster in the calling process. This entry loads the store, the API server and the kubelet. */
export { fitsOneProcess, runWholeCluster } from './components/whole-cluster.ts';
export { beginWithSnapshotFile, saveSnapshotFile } from './plan/snapshots/snapshot-file.ts';
export { Snapshots } from './plan/snapshots/snapshots.ts';
export type { StoredState } from './plan/snapshots/stored-state.ts';
