/**
 * Replaces the members of damaged replicas. Each step can repeat, so the balancer or the next command continues after an interruption:
 *
 *     remove the members, move their data aside  ──▶  for one replica after another: add a learner, start it, promote it
 */
import { existsSync, readdirSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { Event } from '../../api/types/core-v1.ts';
import { rfc3339, systemClock } from '../../base/clock.ts';
import { UserError, messageOf } from '../../base/user-error.ts';
import { events } from '../../client/resources.ts';
import { type Layout, type ReplicaPlace, allReplicas } from '../layout/layout.ts';
import { canHeal, damageToHeal, healingText, healingsOf, isRejoining, noteHealing } from '../membership/damage.ts';
import type { Healing } from '../membership/damage.ts';
import { healingObstacle } from '../membership/healing-obstacle.ts';
import { checkDamage, lostReplicas } from '../membership/lost-replicas.ts';
import { setReplicaRole, staysLearner } from '../membership/replica-roles.ts';
import { setAside } from '../membership/set-aside.ts';
import type { Say } from '../membership/set-aside.ts';
import { StoreAdmin, memberOf } from '../membership/store-admin.ts';
import { adminClient } from '../pki/admin-client.ts';
import { mayAnswer } from '../processes/other-machines.ts';
import { notedDamageOf, stateOf, stopProcesses } from '../processes/processes.ts';
import { describeMember } from '../status/describe.ts';
import { ensureMember } from './join-replica.ts';
import { beginStart, endStart, runningStart } from './start-one.ts';
import type { Start } from './start-one.ts';

/** Runs a step while no other command changes the cluster. The long waits are outside, so that users can start and stop replicas. */
export type WithLock = <T>(step: () => Promise<T>) => Promise<T>;

const askTimeoutMs = 5000;
const now = (): string => rfc3339(systemClock.nowMs());

/** Returns the stopped replicas that need a new member, with the cause. */
function damagedReplicas(layout: Layout): Map<ReplicaPlace, string> {
  const damaged = new Map(canHeal(layout) ? lostReplicas(layout).map((lost) => [lost, 'its data was lost']) : []);
  for (const replica of layout.replicas) {
    const { name } = replica;
    const damage = isRejoining(layout, name) ? notedDamageOf(layout, name) : damageToHeal(layout, name);
    if (damage !== undefined) damaged.set(replica, damage);
  }
  return damaged;
}

/** Returns the names of the replicas that `healReplicas` would heal. */
export function replicasToHeal(layout: Layout): string[] {
  const damaged = damagedReplicas(layout);
  return layout.replicas.filter((each) => damaged.has(each) || isRejoining(layout, each.name)).map(({ name }) => name);
}

async function checkOthersAreHealthy(layout: Layout): Promise<void> {
  const running = allReplicas(layout).filter(({ name }) => mayAnswer(layout, name));
  const views = await Promise.all(running.map((each) => describeMember(layout, each, askTimeoutMs).catch(() => [])));
  const obstacle = healingObstacle(views.flat(), replicasToHeal(layout));
  if (obstacle !== undefined) throw new UserError(obstacle);
}

/** Moves the data aside, and deletes that of earlier healings, so that a failing disk does not fill up. */
function keepDamagedData({ dataDir }: Layout, { name, dir }: ReplicaPlace): string | undefined {
  const aside = setAside(dir, 'damaged');
  if (aside === undefined) return undefined;
  const isOlder = (file: string): boolean =>
    new RegExp(`^${name}\\.damaged-\\d{8}T\\d{6}Z(-\\d+)?$`).test(file) && file !== basename(aside);
  for (const file of readdirSync(dataDir).filter(isOlder)) rmSync(join(dataDir, file), { recursive: true });
  return aside;
}

async function removeDamaged(layout: Layout, say: Say): Promise<void> {
  const admin = new StoreAdmin(layout);
  for (const [replica, cause] of damagedReplicas(layout)) {
    await checkOthersAreHealthy(layout);
    const member = memberOf(await admin.list(), replica);
    if (member !== undefined) await admin.remove(member.ID, replica);
    const oldData = keepDamagedData(layout, replica) ?? null;
    noteHealing(layout, replica.name, { state: 'joining', at: now(), cause, oldData });
    setReplicaRole(layout, replica.name, 'joins');
    await stopProcesses(layout, [replica.name], 0); // forgets its last run, and with it the damage
    say(`${replica.name} joins as a new member, because ${cause}`);
  }
}

/** Returns undefined if another process has finished the healing. */
async function startLearner(layout: Layout, replica: ReplicaPlace): Promise<Start | undefined> {
  const { name } = replica;
  if (!isRejoining(layout, name)) return undefined;
  if (stateOf(layout, name).pid !== undefined) return runningStart(layout, name);
  if (!existsSync(replica.dir)) await checkOthersAreHealthy(layout);
  await ensureMember(layout, replica);
  return beginStart(layout, name);
}

async function promote(layout: Layout, replica: ReplicaPlace): Promise<void> {
  const admin = new StoreAdmin(layout);
  const member = memberOf(await admin.list(), replica);
  if (member?.isLearner === true && !staysLearner(layout)) await admin.promote(member.ID);
}

async function recordEvent(layout: Layout, name: string, healing: Healing): Promise<void> {
  const servers = layout.replicas.map(({ apiUrl }) => apiUrl);
  const client = adminClient(layout, servers, 'kuorum-heal');
  const event: Event = {
    metadata: { generateName: `${name}.`, namespace: 'default' },
    involvedObject: { kind: 'Replica', name },
    type: 'Warning',
    reason: 'ReplicaHealed',
    message: healingText(name, healing),
    source: { component: 'kuorum' },
    firstTimestamp: healing.at,
    lastTimestamp: healing.at,
    count: 1,
  };
  try {
    await client.resource<Event>(events).create(event, 'default');
  } finally {
    await client.close();
  }
}

/** Returns undefined if another process has finished the healing. */
async function finish(layout: Layout, { name }: ReplicaPlace, say: Say): Promise<Healing | undefined> {
  if (!isRejoining(layout, name)) return undefined;
  const healing: Healing = { ...healingsOf(layout)[name]!, state: 'healed', at: now() };
  setReplicaRole(layout, name, undefined);
  noteHealing(layout, name, healing);
  say(healingText(name, healing));
  return healing;
}

/** Heals all damaged replicas. Throws a UserError with the obstacle if the others are not healthy enough. */
export async function healReplicas(layout: Layout, say: Say, withLock: WithLock = (step) => step()): Promise<void> {
  if (damagedReplicas(layout).size > 0) {
    checkDamage(layout);
    await checkOthersAreHealthy(layout); // do not take the lock in vain
    await withLock(() => removeDamaged(layout, say));
  }
  // older versions allow one learner, so a replica that has begun to join comes first
  const hasBegun = ({ dir }: ReplicaPlace): number => Number(existsSync(dir));
  const joining = layout.replicas.filter(({ name }) => isRejoining(layout, name));
  for (const replica of joining.sort((a, b) => hasBegun(b) - hasBegun(a))) {
    const start = await withLock(() => startLearner(layout, replica));
    if (start === undefined) continue;
    await endStart(layout, start);
    await promote(layout, replica);
    const healing = await withLock(() => finish(layout, replica, say));
    if (healing === undefined) continue;
    await recordEvent(layout, replica.name, healing).catch((error: unknown) => say(`no event: ${messageOf(error)}`));
  }
}
