/**
 * The entry point for the commands `invite`, `join`, `leave`, `machine remove` and `image load`.
 * A cluster of one machine never loads this module.
 */
export { parseToken } from '../link/token.ts';
export { type MachineChoices, changeListening, invite } from './invite.ts';
export { type JoinOptions, describeJoin, joinCluster } from './join.ts';
export { checkResumesJoin } from '../plan/plan-join.ts';
export { planLeave, planRemoval } from './remove-machine.ts';
export { nextVoterChange } from '../members/table-changes.ts';
export { forgetArchives, shareArchive } from './shared-images.ts';
export { askMachines } from '../members/status/machine-report.ts';
export { type Finding, chooseSurvivor, highestTermOf } from '../plan/choose-survivor.ts';
export { type ObservedForRecovery, planRecovery } from '../plan/plan-recovery.ts';
export { findMachines } from './find-machines.ts';
export { claimsOn } from './claims-on.ts';
