import { idToBigint } from '../../store/etcd/options/member-ids.ts';
import { nameOf } from '../simulator/sim-cluster.ts';
import { peerUrl } from '../simulator/sim-network.ts';
import type { SimCallError, SimMember } from '../simulator/types.ts';
import type { FaultEnv } from './fault-env.ts';

const nothing = (): void => {};
const membersMax = 6;
const membersMin = 3;
const attempts = 20;
const pauseMs = 500;
const callTimeoutMs = 8000;

interface Listed {
  readonly ID: bigint;
  readonly isLearner: boolean;
  readonly peerURLs: readonly string[];
}
type MemberList = readonly Listed[];

/**
 * Reads the member list linearizably from the leader, or, if there is none, from the live member that `attempt`
 * selects. Returns undefined if the call fails.
 */
export async function listMembers(env: FaultEnv, attempt: number): Promise<MemberList | undefined> {
  const { sim, admin, alive } = env;
  const at = sim.cluster.leader() ?? alive[attempt % Math.max(1, alive.length)];
  if (at === undefined) return undefined;
  const options = { timeoutMs: callTimeoutMs };
  try {
    const answer = await admin.call<{ members: MemberList }>(
      at.place,
      'Cluster/MemberList',
      { linearizable: true },
      options,
    );
    return answer.members;
  } catch {
    return undefined;
  }
}

/** Repeats a request until `done` accepts the member list, and returns that list; undefined if it gives up. */
async function ask(
  env: FaultEnv,
  method: string,
  request: object,
  done: (list: MemberList) => boolean,
): Promise<MemberList | undefined> {
  const { sim, admin, stats } = env;
  for (let i = 0; i < attempts && !env.over; i++) {
    const before = await listMembers(env, i);
    if (before !== undefined && done(before)) return before;
    const at = sim.cluster.leader() ?? env.any((i * 0.37) % 1);
    if (at !== undefined && !env.over) {
      try {
        await admin.call(at.place, `Cluster/${method}`, request, { timeoutMs: callTimeoutMs });
        sim.trace('nemesis', () => `${method} done`);
      } catch (error) {
        sim.trace('nemesis', () => `${method}: ${(error as SimCallError).message}`);
        stats.add(`${method} refused or lost`);
      }
    }
    await sim.sleep(pauseMs);
  }
  return undefined;
}

const withUrl = (list: MemberList, url: string): Listed | undefined =>
  list.find(({ peerURLs }) => peerURLs.includes(url));

/** Starts the member at the next free place, which `list` already contains. */
function startAdded(env: FaultEnv, list: MemberList): void {
  const { cluster } = env.sim;
  const place = cluster.members.length;
  // the flag --initial-cluster: the name and peer URLs of each member
  const initialCluster: Record<string, readonly string[]> = {};
  for (const { peerURLs } of list) {
    const at = [...cluster.members.keys(), place].find((known) => peerURLs.includes(peerUrl(known)));
    initialCluster[at === undefined ? peerURLs.join() : nameOf(at)] = peerURLs;
  }
  cluster.addMember({ initialCluster });
  env.bringUp(place);
}

/** Adds a member the way an administrator would: adds it as a learner, starts it, and promotes it once caught up. */
async function add(env: FaultEnv): Promise<boolean> {
  const { sim, stats } = env;
  const url = peerUrl(sim.cluster.members.length);
  const request = { peerURLs: [url], isLearner: true };
  const list = await ask(env, 'MemberAdd', request, (found) => withUrl(found, url) !== undefined);
  if (list === undefined) return false;
  startAdded(env, list);
  stats.add('members added as learners');
  await sim.sleep(pauseMs);
  const { ID } = withUrl(list, url)!;
  const isVoter = (found: MemberList): boolean => found.some((one) => one.ID === ID && !one.isLearner);
  if ((await ask(env, 'MemberPromote', { ID }, isVoter)) === undefined) return false;
  stats.add('members promoted');
  return true;
}

async function remove(env: FaultEnv, member: SimMember): Promise<boolean> {
  const { sim, stats } = env;
  const ID = idToBigint(member.id);
  env.leaving.add(member.place);
  const gone = (found: MemberList): boolean => found.every((one) => one.ID !== ID);
  if ((await ask(env, 'MemberRemove', { ID }, gone)) === undefined) return false;
  stats.add('members removed');
  await sim.sleep(4 * pauseMs);
  env.retire(member.place);
  env.rotten.delete(member.place);
  return true;
}

export function addMember(env: FaultEnv): (() => void) | undefined {
  if (!canChange(env) || env.members.length >= membersMax) return undefined;
  env.membership(async () => void (await add(env)));
  return nothing;
}

/**
 * Chooses the member to remove, preferring one with a damaged disk. Such a member may never restart, so removing a
 * healthy member instead could lose the quorum.
 */
function victim(env: FaultEnv, pick: number): SimMember | undefined {
  const [rotten] = env.rotten;
  return rotten === undefined ? env.any(pick, env.members) : env.sim.cluster.members[rotten];
}

export function removeMember(env: FaultEnv, pick: number): (() => void) | undefined {
  const member = victim(env, pick);
  if (!canChange(env) || member === undefined || env.members.length <= membersMin) return undefined;
  env.membership(async () => void (await remove(env, member)));
  return nothing;
}

/** Replaces a member with a new one. */
export function replaceMember(env: FaultEnv, pick: number): (() => void) | undefined {
  const member = victim(env, pick);
  if (!canChange(env) || member === undefined || env.members.length === 1) return undefined;
  env.membership(async () => {
    if ((await remove(env, member)) && (await add(env))) env.stats.add('members replaced');
  });
  return nothing;
}

const canChange = (env: FaultEnv): boolean => env.sim.cluster.leader() !== undefined && !env.membershipBusy;

/** Finishes interrupted membership changes, based on the cluster's member list. False if no member answers yet. */
export async function settleMembership(env: FaultEnv): Promise<boolean> {
  const { cluster } = env.sim;
  const list = await listMembers(env, Math.floor(env.sim.nowMs));
  if (list === undefined) return false;
  for (const { place } of cluster.members) {
    if (withUrl(list, peerUrl(place)) === undefined) env.retire(place);
  }
  // an interrupted change may have added a member that never started
  if (withUrl(list, peerUrl(cluster.members.length)) !== undefined) startAdded(env, list);
  return true;
}
