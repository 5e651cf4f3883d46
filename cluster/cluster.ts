/**
 * Runs clusters on this machine. A start is: wanted + observed ──plan──▶ steps ──run──▶ processes and objects (see plan/).
 *
 * This is the main entry. files.ts, process.ts and host.ts are the others; they are apart because an import loads all of an entry.
 */
export { serviceUrlOf } from './balancer/names/names-port.ts';
export { dataDirFor, withClusterFolder } from './changes/cluster-folder.ts';
export { changeCluster, withClusterLock } from './changes/cluster-lock.ts';
export { restoredDirOf } from './changes/restored-stores.ts';
export { doWork, finishWork } from './changes/unfinished-work.ts';
export { withChoices } from './config/with-choices.ts';
export { Cluster } from './control/cluster.ts';
export type { LinkMode } from './faults/link-proxy.ts';
export { PeerNetwork } from './faults/peer-network.ts';
export { deleteLeftFolders } from './folders/left-files.ts';
export { mergeKubeconfig, removeMerged } from './kubeconfig/merged-contexts.ts';
export { notifyReady } from './lifecycle/notify-systemd.ts';
export { exportSettingsOf } from './log-export/export-settings.ts';
export { callMember, refuseWorker } from './membership/call-member.ts';
export { healingText, healingsOf, isRejoining } from './membership/damage.ts';
export { everStarted, lostReplicas, noteStarted } from './membership/lost-replicas.ts';
export { missingMajority } from './membership/majority.ts';
export { replicaRoles } from './membership/replica-roles.ts';
export { keepCopy } from './membership/set-aside.ts';
export { StoreAdmin, hexId, memberOf } from './membership/store-admin.ts';
export { ensureWantedNodes } from './objects/wanted-nodes.ts';
export { adminClient } from './pki/admin-client.ts';
export { ensurePki, readPair } from './pki/cluster-pki.ts';
export type { Plan } from './plan/plan.ts';
export { replicasToHeal } from './membership/lost-replicas.ts';
export type { MemberWish } from './plan/plan-members.ts';
export { changeMembers, healReplicas, performSteps, planWish, withRun } from './plan/run.ts';
export type { RunOptions } from './plan/steps/step-kind.ts';
export { type Step, stepText } from './plan/steps/steps.ts';
export { type UpOptions, folderToStart, onWantedPorts, wantedFor } from './plan/wanted.ts';
export { isInFleet } from './processes/fleet.ts';
export { onFreePorts } from './processes/free-port.ts';
export { ownComponents } from './processes/own-components.ts';
export {
  type RunState,
  hasCrashed,
  isStoppedByCommand,
  logFileOf,
  runningComponents,
  stateOf,
  stopReasonOf,
} from './processes/processes.ts';
export { namespacesOf } from './processes/real-nodes.ts';
export { onReservedPorts } from './processes/reserve-ports.ts';
export { removeFolder, removeLinks, renewLinks } from './project/links.ts';
export { forgetGoneClusters, knownClusters } from './project/state-home.ts';
export { runtimeNoteOf, switchHint } from './runtime/choose-runtime.ts';
export { nodeNotes } from './runtime/node-notes.ts';
export { componentRestarter, restartsComponents } from './start/restart-crashed.ts';
export { checkLoopback } from './start/loopback.ts';
export { beginStart, endStart } from './start/start-one.ts';
export type { ClusterStatus, LeaderChange, NodeStatus, ProcessStatus, ReplicaStatus } from './status/cluster-status.ts';
export { describeMember } from './status/describe.ts';
export { checkData, checkPorts, checkProcesses, checkRanges, checkRuntime } from './status/findings.ts';
export {
  answeringMachines,
  awaitedMachines,
  awaitedText,
  machineWith,
  mayAnswer,
  refuseElsewhere,
} from './processes/other-machines.ts';
