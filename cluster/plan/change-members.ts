import { UserError, messageOf } from '../../base/user-error.ts';
import { replicaNamed } from '../layout/layout.ts';
import { setReplicaRole } from '../membership/replica-roles.ts';
import { StoreAdmin } from '../membership/store-admin.ts';
import { stateOf } from '../processes/processes.ts';
import { ensureMember } from '../start/join-replica.ts';
import { forgetReplicas, promoteAll, retireReplica } from '../start/resize-store.ts';
import { endStart, runningStart, startNow } from '../start/start-one.ts';
import type { Report, Run } from './run.ts';
import { type Step, stepText } from './steps.ts';

type MemberStep = Extract<Step, { do: 'add-learner' | 'promote' | 'hand-over' | 'remove' | 'forget' }>;

/** The name under which the outcome has the fault of a change. */
const faultName = 'members';

async function perform(step: MemberStep, { layout, outcome, starts }: Run, report: Report): Promise<void> {
  const placeOf = (name: string) => replicaNamed(layout, name);
  switch (step.do) {
    case 'add-learner': {
      await ensureMember(layout, placeOf(step.replica));
      const runs = stateOf(layout, step.replica).pid !== undefined;
      starts.set(step.replica, (runs ? runningStart : startNow)(layout, step.replica));
      return report(step.replica, 'learner');
    }
    case 'promote':
      await Promise.all(step.replicas.map((name) => endStart(layout, starts.get(name)!)));
      await promoteAll(layout, step.replicas.map(placeOf));
      return step.replicas.forEach((name) => report(name, 'joined'));
    case 'hand-over': {
      const failed = step.to.filter((name) => outcome.faults.has(name));
      if (failed.length > 0) throw new UserError(`the replicas that stay must work, and ${failed.join(', ')} does not`);
      const hasMoved = await new StoreAdmin(layout).handOver(step.to.map((name) => placeOf(name).peerUrl));
      return hasMoved ? report('leadership', 'handed over') : undefined;
    }
    case 'remove':
      await retireReplica(layout, placeOf(step.replica));
      outcome.faults.delete(step.replica);
      if (step.joinsAgain) setReplicaRole(layout, step.replica, 'joins');
      return report(step.replica, 'removed');
    case 'forget':
      return forgetReplicas(layout);
    default:
      return step satisfies never;
  }
}

/** Performs a step that changes the store's members. After a failure it skips the others, and the cluster keeps running as it is. */
export async function changeMembers(step: MemberStep, run: Run, report: Report): Promise<void> {
  const { faults } = run.outcome;
  if (faults.has(faultName)) return;
  await perform(step, run, report).catch((error: unknown) => {
    const next = '`kuorum up` continues the change, and `kuorum scale` with the former number takes it back';
    faults.set(faultName, `${stepText(step)}\n    failed: ${messageOf(error)}\n    ${next}`);
  });
}
