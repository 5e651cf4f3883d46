/** The steps that involve other machines or the table of machines. */
import type { Node } from '../../../api/types/core-v1.ts';
import { pollUntil } from '../../../base/time/poll-until.ts';
import { UserError, messageOf } from '../../../base/user-error.ts';
import { nodes } from '../../../client/resources.ts';
import { type Machine, linkName, ownMachine, refuseRemoved, nodeNamesOf } from '../../state/config/machine-table.ts';
import { loadState } from '../../state/layout/state.ts';
import { askLink } from '../../link/ask-link.ts';
import { retryWhileLeaseHeld } from '../../members/change-lease.ts';
import { replicaRoles } from '../../members/replica-roles.ts';
import { withChanged, withoutMachine } from '../../members/table-changes.ts';
import { isManagedByUp, removeNodes } from '../objects/wanted-nodes.ts';
import { awaitedMachines } from '../../processes/other-machines.ts';
import { endStart, runningStart } from '../start/start-one.ts';
import { forgetReplicas } from './member-steps.ts';
import { type StepKind, list, skipTheRest } from './step-kind.ts';

const meetingMs = 10_000;
const removalMs = 180_000;
const pollMs = 50;

/**
 * Waits briefly for connections to a majority of the machines, and skips the remaining steps on a timeout. The wait is
 * short, because the user may still have to start the other machines by hand. The components become ready later, when a
 * majority answers.
 */
export const waitForMajority: StepKind = {
  text: () => 'connect to a majority of the machines',
  async perform(_, { layout, starts }) {
    await endStart(layout, starts.get(linkName) ?? runningStart(layout, linkName));
    const hasMet = (): boolean => {
      const now = loadState(layout.dataDir);
      refuseRemoved(now.config);
      return awaitedMachines(now).length === 0;
    };
    return (await pollUntil(hasMet, meetingMs, pollMs)) ? undefined : skipTheRest;
  },
};

/**
 * Asks the link process of `remover` to plan and perform the removal of `gone`. A machine cannot remove itself, because
 * it would lose access to the store midway. `steps` is the remover's plan.
 */
export const askToRemove: StepKind<{ remover: Machine; gone: Machine; steps: readonly string[] }> = {
  text: ({ remover, gone, steps }) =>
    [`let ${remover.name} remove ${gone.name}`, ...steps.map((step) => `        - ${step}`)].join('\n'),
  async perform({ remover, gone }, { layout, say }) {
    const request = { service: 'remove', key: gone.key };
    try {
      await retryWhileLeaseHeld(() => askLink(layout, remover, request, removalMs), say);
    } catch (error) {
      if (error instanceof UserError) throw error;
      // if this machine is the one being removed, it is disconnected before the response arrives
      const hasLeft = (): boolean => ownMachine(loadState(layout.dataDir).config.machines!) === undefined;
      if (gone.key === layout.config.machines?.own && (await pollUntil(hasLeft, meetingMs, pollMs))) return;
      throw new UserError(`${remover.name} did not confirm the removal (${messageOf(error)}). Run the command again`);
    }
  },
};

export const changeMachines: StepKind<{ machines: readonly Machine[]; change: Partial<Machine> }> = {
  changesMembers: true,
  text: ({ machines }) => `record the voting replicas of ${list(machines.map(({ name }) => name))}`,
  async perform({ machines, change }, { layout, options }) {
    const keys = machines.map(({ key }) => key);
    const table = await options.changeTable!((now) => withChanged(now, keys, change));
    const own = ownMachine(table)?.replicas.map((number) => `replica-${number}`) ?? [];
    const gone = Object.keys(replicaRoles(layout)).filter((name) => !own.includes(name));
    if (gone.length > 0) forgetReplicas(layout, gone);
  },
};

export const dropMachine: StepKind<{ machine: Machine }> = {
  changesMembers: true,
  text: ({ machine }) => `take ${machine.name} out of the table of machines, which ends its connections`,
  perform: ({ machine }, { options }) => options.changeTable!((now) => withoutMachine(now, machine.key)),
};

export const removeOrphanedNodes: StepKind = {
  text: () => 'delete the Nodes that belong to no machine, and their pods',
  async perform(_, { client, options }) {
    const { items } = await client().resource<Node>(nodes).list();
    // read the table after listing the Nodes, so that the Nodes of a machine that has just joined are kept
    const { machines } = await options.changeTable!();
    const known = machines.flatMap(nodeNamesOf);
    const names = items.filter(isManagedByUp).map(({ metadata }) => metadata?.name ?? '');
    await removeNodes(
      client(),
      names.filter((name) => !known.includes(name)),
    );
  },
};
