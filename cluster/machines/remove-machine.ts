import type { Node } from '../../api/types/core-v1.ts';
import { sleep } from '../../base/clock.ts';
import { UserError, messageOf } from '../../base/user-error.ts';
import { nodes } from '../../client/resources.ts';
import { isVoting, otherMachines, ownMachine } from '../config/machine-table.ts';
import type { Machine } from '../config/machine-table.ts';
import { allReplicas, everyPlace } from '../layout/layout.ts';
import type { Layout } from '../layout/layout.ts';
import { loadState } from '../layout/state.ts';
import { RefusalError } from '../link/messages.ts';
import type { Say } from '../membership/set-aside.ts';
import { StoreAdmin, memberOf } from '../membership/store-admin.ts';
import { drainNodes } from '../objects/drain-nodes.ts';
import { isOfUp, removeNodes } from '../objects/wanted-nodes.ts';
import { adminClient } from '../pki/admin-client.ts';
import { answeringMachines } from '../processes/other-machines.ts';
import { stateOf } from '../processes/processes.ts';
import type { Host } from './admission.ts';
import { askLink } from '../link/ask-link.ts';
import { changeTable } from './stored-table.ts';
import { withoutMachine } from './table-changes.ts';

const removalMs = 180_000;
const [pollMs, pollsMax] = [200, 50];

/** Removes the members and Nodes that no machine has. It reads the table after them, so that it keeps those of a newcomer. */
export async function removeLeftovers({ layout, link }: Host): Promise<void> {
  const admin = new StoreAdmin(layout());
  const client = adminClient(layout(), [layout().balancerUrl], 'kuorum-link');
  try {
    const members = await admin.list();
    const { items } = await client.resource<Node>(nodes).list();
    const { machines } = await changeTable(layout(), link);
    for (const [i, place] of everyPlace(layout()).entries()) {
      const member = memberOf(members, place);
      if (member && !machines.some(({ replicas }) => replicas.includes(i + 1))) await admin.remove(member.ID);
    }
    const known = machines.flatMap((machine) => machine.nodes.map((number) => `node-${number}`));
    const names = items.filter(isOfUp).map(({ metadata }) => metadata?.name ?? '');
    await removeNodes(
      client,
      names.filter((name) => !known.includes(name)),
    );
  } finally {
    await client.close();
  }
}

/** Runs in the link of another machine with a replica. The members go first, because the store may need their votes for that. */
export async function removeMachine(host: Host, key: string): Promise<void> {
  const { link } = host;
  const layout = host.layout();
  const table = await changeTable(layout, link);
  withoutMachine(table, key);
  const numbers = table.machines.find((machine) => machine.key === key)?.replicas ?? [];
  const gone = everyPlace(layout).filter((_, i) => numbers.includes(i + 1));
  const staying = allReplicas(layout).filter(({ name }) => !gone.some((place) => place.name === name));
  const admin = new StoreAdmin(layout);
  if (gone.length > 0) await admin.handOver(staying.map(({ peerUrl }) => peerUrl));
  for (const place of gone) {
    const member = memberOf(await admin.list(), place);
    if (member !== undefined) await admin.remove(member.ID, place);
  }
  await changeTable(layout, link, (now) => withoutMachine(now, key));
  await removeLeftovers(host);
}

/** Returns the machine that removes `gone`: this one if it can. Throws if the cluster cannot do without `gone`, or if none answers. */
function removerOf(layout: Layout, gone: Machine): Machine {
  const table = layout.config.machines!;
  const able = withoutMachine(table, gone.key).machines.filter(isVoting);
  const answering = answeringMachines(layout);
  const remover = able.find(({ key }) => key === table.own) ?? able.find(({ key }) => answering.includes(key));
  if (remover !== undefined) return remover;
  throw new UserError(
    `no other machine with a voting replica answers (${able.map(({ name }) => name).join(', ')}). See \`kuorum status\``,
  );
}

/** `kuorum machine remove`. Resolves with the removed machine. */
export async function removeOther(layout: Layout, name: string): Promise<Machine> {
  const { machines } = layout.config;
  const others = otherMachines(machines);
  const gone = others.find((machine) => machine.name === name.toLowerCase());
  if (gone === undefined) {
    const isOwn = machines !== undefined && ownMachine(machines)?.name === name.toLowerCase();
    if (isOwn) throw new UserError(`${name} is this machine. Run \`kuorum leave\`, or remove it on another machine`);
    const known =
      others.length === 0 ? 'It has only this one' : `Choose one of ${others.map((each) => each.name).join(', ')}`;
    throw new UserError(`the cluster has no machine "${name}". ${known}`);
  }
  await askLink(layout, removerOf(layout, gone), { service: 'remove', key: gone.key }, removalMs);
  return gone;
}

/** Moves the pods away, and lets another machine remove this one. The caller then deletes the files. */
export async function leaveCluster(layout: Layout, say: Say): Promise<void> {
  const { machines } = layout.config;
  if (machines === undefined || machines.machines.every(({ key }) => key === machines.own)) {
    throw new UserError('this cluster has no other machine. `kuorum reset` deletes it');
  }
  const own = ownMachine(machines);
  if (own === undefined) return;
  const remover = removerOf(layout, own);
  const running = layout.nodes.map(({ name }) => name).filter((name) => stateOf(layout, name).state === 'running');
  const client = adminClient(layout, [layout.balancerUrl], 'kuorum-leave');
  try {
    await drainNodes(client, running, { say });
  } finally {
    await client.close();
  }
  try {
    await askLink(layout, remover, { service: 'remove', key: own.key }, removalMs);
  } catch (error) {
    if (error instanceof RefusalError) throw error;
    // the removal cuts off its own answer
    for (let polls = 0; polls < pollsMax; polls++, await sleep(pollMs)) {
      if (ownMachine(loadState(layout.dataDir).config.machines!) === undefined) return;
    }
    throw new UserError(
      `${remover.name} did not confirm the removal (${messageOf(error)}). Run \`kuorum leave\` again`,
    );
  }
}
