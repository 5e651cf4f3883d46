/** The entry for the commands `invite`, `join`, `leave`, `machine remove` and `image load`. A cluster of one machine never loads it. */
export { parseToken } from '../link/token.ts';
export { type MachineChoices, invite } from './invite.ts';
export { joinCluster } from './join.ts';
export { leaveCluster, removeOther } from './remove-machine.ts';
export { nextVoterChange } from './table-changes.ts';
export { forgetArchives, shareArchive } from './shared-images.ts';
export { askMachines } from '../status/machine-report.ts';
export { checkOthersAreLost } from '../plan/plan-recovery.ts';
export { claimsOn } from './claims-on.ts';
