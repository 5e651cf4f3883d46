/**
 * `kuorum machine remove` and `kuorum leave`. Both ask a remaining machine to plan and perform the removal in its link
 * process (the process that connects it to the other machines).
 */
import { systemClock } from '../../base/clock.ts';
import { UserError } from '../../base/user-error.ts';
import { otherMachines, ownMachine, refuseRemoved, type Machine } from '../state/config/machine-table.ts';
import type { Layout } from '../state/layout/layout.ts';
import { askLink, noLinkText } from '../link/ask-link.ts';
import { type MemberRequest, removerOf } from '../plan/plan-members.ts';
import { changeMembers, planMemberRequest } from '../plan/run.ts';
import type { RunOptions } from '../plan/steps/step-kind.ts';
import { type Step, stepText } from '../plan/steps/steps.ts';
import { answeringMachines } from '../processes/other-machines.ts';
import { stateOf } from '../processes/processes.ts';
import type { Host } from './admission.ts';
import { invitationsIn } from './invitations.ts';
import { changeTable } from './stored-table.ts';

const planMs = 60_000;

/**
 * The options for a change that runs in the link process. It does not wait for another change that is in progress, but
 * fails at once, because its caller retries.
 */
export const optionsOfLink = ({ layout, link }: Host, what: string): RunOptions => ({
  what,
  turnTimeoutMs: 0,
  changeTable: async (change) => ({ ...(await changeTable(layout(), link, change)), own: link.table.own }),
});

function removalOptions(host: Host, key: string): RunOptions {
  const name = host.link.table.machines.find((machine) => machine.key === key)?.name ?? 'a machine';
  return optionsOfLink(host, `the removal of ${name}`);
}

let changesUnderWay = 0;
/** A removed machine learns of its removal when it dials again, so the port stays open for this long afterwards. */
const redialMs = 10_000;
let staysOpenUntilMs = -Infinity;

/** Performs a membership change in the link process, which must not end before the change has finished. */
export async function changeInLink(host: Host, request: MemberRequest, options: RunOptions): Promise<void> {
  changesUnderWay++;
  try {
    await changeMembers(host.layout(), request, options);
    staysOpenUntilMs = systemClock.monotonicMs() + redialMs;
  } finally {
    changesUnderWay--;
  }
}

/**
 * True while there are other machines, invitations or running changes. After the last other machine has left the table,
 * its removal must still delete Nodes, release the lease and answer the caller.
 */
export const isLinkNeeded = ({ layout, link }: Host): boolean =>
  otherMachines(link.table).length > 0 ||
  changesUnderWay > 0 ||
  systemClock.monotonicMs() < staysOpenUntilMs ||
  invitationsIn(layout().dataDir).length > 0;

/** Removes the machine with this key. It runs in the link process of a remaining machine that has a replica. */
export const removeMachine = (host: Host, key: string): Promise<void> =>
  changeInLink(host, { do: 'remove-machine', key }, removalOptions(host, key));

/** Describes the steps that `removeMachine` would take. Rejects if the removal would be refused. */
export const describeRemoval = async (host: Host, key: string): Promise<string[]> =>
  (await planMemberRequest(host.layout(), { do: 'remove-machine', key }, removalOptions(host, key))).map(stepText);

async function askingStep(layout: Layout, gone: Machine): Promise<Step> {
  const answering = answeringMachines(layout);
  if (answering.length === 0) throw new UserError(noLinkText);
  const remover = removerOf(layout.config.machines!, gone, answering);
  const request = { service: 'plan-removal', key: gone.key };
  const steps = await askLink<string[]>(layout, remover, request, planMs).catch((error: unknown) => {
    if (error instanceof UserError) throw error;
    return []; // older versions do not know this request, and close the connection
  });
  return { do: 'ask-to-remove', remover, gone, steps };
}

/** Plans `kuorum machine remove`. */
export async function planRemoval(layout: Layout, name: string): Promise<{ gone: Machine; steps: Step[] }> {
  const { machines } = layout.config;
  refuseRemoved(layout.config);
  const others = otherMachines(machines);
  const gone = others.find((machine) => machine.name === name.toLowerCase());
  if (gone !== undefined) return { gone, steps: [await askingStep(layout, gone)] };
  const isOwn = machines !== undefined && ownMachine(machines)?.name === name.toLowerCase();
  if (isOwn) throw new UserError(`${name} is this machine. Run \`kuorum leave\`, or run this on another machine`);
  const known =
    others.length === 0 ? 'This is its only machine' : `Choose one of ${others.map((each) => each.name).join(', ')}`;
  throw new UserError(`the cluster has no machine "${name}". ${known}`);
}

/**
 * Plans `kuorum leave`: the pods move away, and another machine removes this one. The caller then deletes the files.
 */
export async function planLeave(layout: Layout): Promise<Step[]> {
  const { machines } = layout.config;
  if (machines === undefined || machines.machines.every(({ key }) => key === machines.own)) {
    throw new UserError('this cluster has no other machine. `kuorum reset` deletes it');
  }
  const own = ownMachine(machines);
  if (own === undefined) return [];
  refuseRemoved(layout.config); // a cloned machine has the original's key, and must not remove the original
  const nodes = layout.nodes.map(({ name }) => name).filter((name) => stateOf(layout, name).state === 'running');
  return [...(nodes.length > 0 ? [{ do: 'drain', nodes } as const] : []), await askingStep(layout, own)];
}
