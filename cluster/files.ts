/** Finds a cluster and reads its configuration. Every command imports this module, so it must load quickly. */
export { parseClusterConfig } from './state/config/cluster-config.ts';
export type { ClusterConfig } from './state/config/config-schema.ts';
export { hasOwnStore, requireOwnStore } from './state/config/external-store.ts';
export { homePath } from './state/config/home-path.ts';
export {
  NoAccessError,
  isRootOnUsersCluster,
  isSudo,
  refuseRoot,
  refuseRootAt,
} from './state/folders/cluster-owner.ts';
export { etcdFolderOf } from './state/folders/folder-content.ts';
export { resolveDataDir, hasCluster, isClusterKubeconfig, linkTarget } from './state/folders/linked-folder.ts';
export {
  suggestFolder,
  checkBackupFile,
  clusterFolderFault,
  logFolderFault,
  danglingLinkFault,
  memberFolderFault,
  refuse,
  unusedData,
} from './state/folders/refuse-folder.ts';
export { takenNamesFault } from './state/folders/cluster-names.ts';
export { pausedText, plainName, releasedName } from './state/layout/component-names.ts';
export { kubeconfigPaths } from './state/kubeconfig/kubeconfig-place.ts';
export {
  type Layout,
  type ReplicaPlace,
  allReplicas,
  componentsOf,
  everyPlace,
  layoutOf,
  routerName,
} from './state/layout/layout.ts';
export {
  defaultRevisionBump,
  findState,
  loadState,
  loadStateOrDefaults,
  restoredRevisionOf,
  saveState,
  updateState,
} from './state/layout/state.ts';
export {
  type ClusterPlace,
  type FoundFolder,
  dataDirOf,
  environmentFor,
  findFolder,
  folderOfKubeconfig,
} from './state/project/find-folder.ts';
export { hasLostProject, mayBeUnmounted, noteOrigin, originOf, originalOf } from './state/project/origin.ts';
export {
  DamagedStateError,
  removalReasonOf,
  haltOf,
  otherMachines,
  ownMachine,
  refuseOnMachines,
  refuseRemoved,
  type Machine,
} from './state/config/machine-table.ts';
export { linkedClusters } from './state/project/state-home.ts';
export { clusterUidIn, firstKey } from './state/layout/cluster-uid.ts';
export { refuseOtherFile } from './state/project/other-file.ts';
export { hasUnfinishedJoin, refuseUnfinishedJoin } from './state/layout/unfinished-join.ts';
