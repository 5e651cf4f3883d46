/**
 * Runs clusters on this machine.
 * Starting a cluster: wanted and observed state ──plan──▶ steps ──run──▶ processes and objects (see plan/).
 *
 * This is the main entry point. files.ts, process.ts and host.ts are separate entry points, so that their importers
 * need not load all the modules that this one exports.
 */
export { serviceUrlOf } from './balancer/names/names-port.ts';
export { dataDirFor, withClusterFolder } from './members/changes/cluster-folder.ts';
export { changeCluster, withClusterLock } from './members/changes/cluster-lock.ts';
export { restoredDirOf } from './members/changes/restored-stores.ts';
export { fenceRefusal } from './members/recovery-fence.ts';
export { doWork, finishWork, unfinishedText, unfinishedWork } from './members/changes/unfinished-work.ts';
export { editedFiles } from './plan/edited-files.ts';
export { withChoices } from './state/config/with-choices.ts';
export { Cluster } from './local-cluster.ts';
export type { LinkMode } from './processes/faults/link-proxy.ts';
export { PeerNetwork } from './processes/faults/peer-network.ts';
export { deleteLeftoverFolders } from './state/folders/leftover-folders.ts';
export { mergeKubeconfig, mergedText, removeMerged } from './state/kubeconfig/merged-contexts.ts';
export { notifyReady, takeNotifySocket } from './processes/lifecycle/notify-systemd.ts';
export { exportSettingsOf } from './components/log-export/export-settings.ts';
export { isSingleProcess, refuseSingleProcess, singleProcessText } from './processes/lifecycle/single-process.ts';
export { exportVariablesIn } from './processes/export-variables.ts';
export { isKnownToBe, keptExportVariables } from './processes/processes.ts';
export { callMember, refuseWorker } from './members/call-member.ts';
export { damageIn, healingText, healingsOf, isRejoining } from './members/damage.ts';
export { damageOf, everStarted, lostReplicas, noteStarted, replicasToHeal } from './members/lost-replicas.ts';
export { missingMajority } from './members/majority.ts';
export { refuseRemovedReplica, replicaRoles, votersOf } from './members/replica-roles.ts';
export { keepCopy } from './members/set-aside.ts';
export { StoreAdmin, hexId, memberOf } from './members/store-admin.ts';
export { ensureWantedNodes } from './plan/objects/wanted-nodes.ts';
export { storeFlagsOf } from './state/layout/store-flags.ts';
export { adminClient, withAdminClient } from './state/pki/admin-client.ts';
export { caNames, checkAuthorities } from './state/pki/authorities.ts';
export { ensurePki, storeUser, leafCertificatesOf } from './state/pki/cluster-pki.ts';
export { hasLostContext, hasWholeKubeconfig, writeKubeconfig } from './state/kubeconfig/kubeconfig-file.ts';
export { readCertificate, readPair, readPkiFile, unusableFileOf } from './state/pki/pem-files.ts';
export { reportOnProvider } from './plan/try-provider.ts';
export type { Plan } from './plan/plan.ts';
export { changeMembers, healReplicas, performSteps, planMemberRequest, withRun } from './plan/run.ts';
export type { RunOptions } from './plan/steps/step-kind.ts';
export { stepText } from './plan/steps/steps.ts';
export { type UpOptions, folderToStart, onWantedPorts, originAfterScale, wantedFor } from './plan/wanted.ts';
export { isInFleet } from './processes/fleet.ts';
export { knownComponent, ownComponents } from './processes/own-components.ts';
export {
  type RunState,
  checkRunFiles,
  hasCrashed,
  isStoppedByCommand,
  logFileOf,
  runningComponents,
  stateOf,
  stopReasonOf,
} from './processes/processes.ts';
export { namespacesOf } from './processes/real-nodes.ts';
export { onReservedPorts } from './processes/reserve-ports.ts';
export { checkPortsFree, otherClusterOnPorts, refuseOtherCluster } from './processes/ports.ts';
export { removeFolder, removeLinks, renewLinks } from './state/project/links.ts';
export { forgetGoneClusters, knownClusters } from './state/project/state-home.ts';
export { runtimeNoteOf, switchHint } from './processes/runtime/choose-runtime.ts';
export { nodeNotes } from './processes/runtime/node-notes.ts';
export { componentRestarter, restartsComponents } from './plan/start/restart-crashed.ts';
export { checkLoopback } from './plan/start/loopback.ts';
export { endStart } from './plan/start/start-one.ts';
export type {
  ClusterStatus,
  LeaderChange,
  NodeStatus,
  ProcessStatus,
  ReplicaStatus,
} from './members/status/cluster-status.ts';
export { describeMember } from './members/status/describe.ts';
export { checkData, checkPorts, checkProcesses, checkRanges, checkRuntime } from './members/status/findings.ts';
export {
  answeringMachines,
  awaitedMachines,
  awaitedText,
  machineWith,
  mayAnswer,
  requireLocalComponent,
} from './processes/other-machines.ts';
export { stalledLoops } from './members/status/stalled-loops.ts';
