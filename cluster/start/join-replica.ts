import type { Member } from '../../wire/proto/etcd-types.ts';
import { UserError } from '../../base/user-error.ts';
import { startOne } from './start-one.ts';
import type { Layout, ReplicaPlace } from '../layout/layout.ts';
import { stateOf } from '../processes/processes.ts';
import { stopComponents } from '../processes/stop-components.ts';
import { hasLog } from '../membership/lost-replicas.ts';
import { noteHealing } from '../membership/damage.ts';
import { setReplicaRole, staysLearner } from '../membership/replica-roles.ts';
import { setAside } from '../membership/set-aside.ts';
import type { Say } from '../membership/set-aside.ts';
import { hexId, memberOf, StoreAdmin } from '../membership/store-admin.ts';

/** Returns the replica's member, and adds it as a learner if necessary. */
export async function ensureMember(layout: Layout, replica: ReplicaPlace): Promise<Member> {
  const admin = new StoreAdmin(layout);
  const known = memberOf(await admin.list(), replica);
  if (known === undefined) return admin.addLearner(replica.peerUrl);
  if (known.name === '' || hasLog(replica)) return known;
  throw new UserError(
    `${replica.name} is a member, but its data is gone. Replace it with \`kuorum replace ${replica.name}\``,
  );
}

/** Starts the replica if it is down, waits until it is ready, and promotes a learner. Resolves with the milliseconds until it was ready. */
async function startAndPromote(layout: Layout, { name }: ReplicaPlace, member: Member, say: Say): Promise<number> {
  // the role tells the process to join, and a later `up` to finish this work
  setReplicaRole(layout, name, 'joins');
  const ms = stateOf(layout, name).pid === undefined ? await startOne(layout, name) : 0;
  if (member.isLearner && !staysLearner(layout)) {
    await new StoreAdmin(layout).promote(member.ID);
    say(`${name} caught up and was promoted`);
  }
  setReplicaRole(layout, name, undefined);
  return ms;
}

/** Adds a replica as a learner, and promotes it when it has caught up. Resolves with the milliseconds until it was ready. */
export async function joinReplica(layout: Layout, replica: ReplicaPlace, say: Say): Promise<number> {
  const member = await ensureMember(layout, replica);
  say(`${replica.name} is member ${hexId(member.ID)}${member.isLearner ? ', a learner' : ''}`);
  return startAndPromote(layout, replica, member, say);
}

/** Removes the replica's member, ends its process, and moves its data aside. Resolves with the data's new path. */
export async function removeReplica(layout: Layout, replica: ReplicaPlace, say: Say): Promise<string | undefined> {
  const admin = new StoreAdmin(layout);
  const member = memberOf(await admin.list(), replica);
  if (member !== undefined) {
    await admin.remove(member.ID, replica);
    say(`member ${hexId(member.ID)} removed`);
  }
  setReplicaRole(layout, replica.name, 'removed');
  noteHealing(layout, replica.name, undefined);
  await stopComponents(layout, [replica.name]);
  return setAside(replica.dir, 'removed');
}
