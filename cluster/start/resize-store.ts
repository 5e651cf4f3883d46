/**
 * The steps that add and remove the replicas of this machine. Each can repeat, and membership.json tells a later plan where to continue:
 *
 *     joins   ──▶  learner  ──▶  started  ──▶  all have caught up  ──▶  voter
 *     leaves  ──▶  its API server ends  ──▶  its member is removed  ──▶  stopped  ──▶  its files are deleted
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Layout, ReplicaPlace } from '../layout/layout.ts';
import { updateState } from '../layout/state.ts';
import { noteHealing } from '../membership/damage.ts';
import { everStarted, noteStarted } from '../membership/lost-replicas.ts';
import { setReplicaRole, staysLearner } from '../membership/replica-roles.ts';
import { StoreAdmin, memberOf } from '../membership/store-admin.ts';
import { endClients } from '../processes/component-signals.ts';
import { stopComponents } from '../processes/stop-components.ts';

/** Promotes the learners when all have caught up, so that the store has an even number of voters only for a moment. */
export async function promoteAll(layout: Layout, replicas: readonly ReplicaPlace[]): Promise<void> {
  const admin = new StoreAdmin(layout);
  if (!staysLearner(layout)) await admin.promoteTogether(replicas.map(({ peerUrl }) => peerUrl));
  noteStarted(layout);
  for (const { name } of replicas) setReplicaRole(layout, name, undefined);
}

/** Moves the replica's clients to the others, removes its member, and deletes its data, of which the others have copies. */
export async function retireReplica(layout: Layout, replica: ReplicaPlace): Promise<void> {
  setReplicaRole(layout, replica.name, 'leaves');
  await endClients(layout, replica.name);
  const admin = new StoreAdmin(layout);
  const member = memberOf(await admin.list(), replica);
  if (member !== undefined) await admin.remove(member.ID, replica);
  await stopComponents(layout, [replica.name]);
  noteHealing(layout, replica.name, undefined);
  rmSync(replica.dir, { recursive: true, force: true });
}

/** Gives up the ports, certificates and records of the replicas beyond `config.replicas`. */
export function forgetReplicas(layout: Layout): void {
  const gone = layout.replicas.slice(layout.config.replicas).map(({ name }) => name);
  for (const name of gone) {
    for (const ending of ['crt', 'key']) rmSync(join(layout.pkiDir, `${name}-etcd.${ending}`), { force: true });
  }
  updateState(layout.dataDir, {
    places: undefined,
    started: everStarted(layout).filter((name) => !gone.includes(name)),
  });
  for (const name of gone) setReplicaRole(layout, name, undefined);
}
