/** Runs a whole cluster in the calling process. Importing this file loads the store, API server and kubelet. */
export { fitsOneProcess, runWholeCluster } from './components/whole-cluster.ts';
export { beginWithSnapshotFile, saveSnapshotFile } from './plan/snapshots/snapshot-file.ts';
export { Snapshots } from './plan/snapshots/snapshots.ts';
export type { StoredState } from './plan/snapshots/stored-state.ts';
