/** Finds a cluster and reads its configuration. Every command loads this entry, so it must stay light. */
export { parseClusterConfig } from './config/cluster-config.ts';
export type { ClusterConfig } from './config/config-schema.ts';
export { hasOwnStore, requireOwnStore } from './config/external-store.ts';
export { homePath } from './config/home-path.ts';
export { etcdFolderOf } from './folders/folder-content.ts';
export { dataBehind, hasCluster, linkTarget } from './folders/linked-folder.ts';
export {
  betterPlace,
  checkBackupFile,
  clusterFolderFault,
  logFolderFault,
  memberFolderFault,
  refuse,
  unusedData,
} from './folders/refuse-folder.ts';
export { kubeconfigPaths } from './kubeconfig/kubeconfig-place.ts';
export { type Layout, type ReplicaPlace, allReplicas, componentsOf, everyPlace, layoutOf } from './layout/layout.ts';
export { findState, loadState, loadStateOrDefaults, saveState } from './layout/state.ts';
export { type ClusterPlace, type FoundFolder, dataDirOf, findFolder } from './project/find-folder.ts';
export { hasLostProject, noteOrigin, originOf, originalOf } from './project/origin.ts';
export {
  dismissalOf,
  haltOf,
  otherMachines,
  ownMachine,
  refuseOnMachines,
  refuseRemoved,
} from './config/machine-table.ts';
export { linkedClusters } from './project/state-home.ts';
