import type { Random } from '../../base/random.ts';
import { smallSegmentBytes } from '../simulator/sim-member.ts';
import type { SimMember } from '../simulator/types.ts';
import type { FaultEnv } from './fault-env.ts';
import { checkMembersRespond, type LivenessParts } from './liveness.ts';
import { type RunConfig, pick } from './run-config.ts';

/** Each member that stays available gets one of these delays for its disk syncs. Half of the choices are 0. */
const syncTimesMs = [0, 0, 0, 0, 0, 0, 30, 150, 400, 400, 1000, 2000];
/**
 * With small WAL segments, almost every write starts a new segment and takes three syncs. A request may wait for two
 * writes, and it times out after a little more than 5 s. So six syncs must fit into 5 s.
 */
const syncMsMaxWithSmallSegments = 800;
const slowSyncMs = 8000;
const rounds = 2;

type Outage = (env: FaultEnv, member: SimMember, others: readonly SimMember[]) => unknown;

const outages: Readonly<Record<string, Outage>> = {
  slow: (_env, { disk }) => disk.slowSyncs(slowSyncMs, Infinity),
  stuck: (_env, { disk }) => disk.setStuck(true),
  deaf: (env, { place }, others) => env.block(others.map((other) => [other.place, place])),
  mute: (env, { place }, others) => env.block(others.map((other) => [place, other.place])),
  'behind a small MTU': (env, member) => env.outboundFaults(member, { messageBytesMax: 160 }),
  paused: (env, member) => env.pause(member),
  killed: (env, member) => env.crash(member, { kind: 'process' }),
  'without power': (env, member) => env.crash(member, { kind: 'power' }),
};

/**
 * The time limit for an election and a commit. It allows for a member that first needs a snapshot,
 * which takes many syncs.
 */
export const progressBoundMs = (electionMs: number, slowestSyncMs: number): number =>
  10 * electionMs + 5000 + 20 * slowestSyncMs;

/** Splits the voters into a majority and a minority that may fail. The minority usually includes the leader. */
function divide({ sim, env }: LivenessParts, random: Random): { minority: SimMember[]; majority: SimMember[] } {
  const leader = env.leader(0);
  const voters = leader?.status?.confState.voters ?? [];
  const isSound = ({ id, place }: SimMember): boolean => voters.includes(id) && !env.rotten.has(place);
  const sound = env.shuffled(random.next()).filter(isSound);
  if (random.next() < 0.7) sound.sort((a, b) => Number(b === leader) - Number(a === leader));
  const minority = sound.splice(0, sound.length - Math.floor(voters.length / 2) - 1);
  sim.trace('nemesis', () => `the majority is ${sound.map(({ name }) => name).join(', ')}`);
  return { minority, majority: sound };
}

/**
 * Makes a minority of members unavailable for the whole check, and gives the others random disk speeds. Each of these
 * others must answer reads and writes within `progressBoundMs`, in each of two rounds. Returns false at a violation.
 */
export function checkLastingFaults(parts: LivenessParts, { electionMs, segmentBytes }: RunConfig): boolean {
  const { sim, env } = parts;
  const random = sim.random('lasting faults');
  const { minority, majority } = divide(parts, random);
  const syncMsMax = segmentBytes === smallSegmentBytes ? syncMsMaxWithSmallSegments : Infinity;
  const syncsMs = majority.map(() => Math.min(syncMsMax, pick(random, syncTimesMs)));
  const faults = majority.map(({ name, disk }, i) => {
    disk.slowSyncs(syncsMs[i]!, Infinity);
    return `${name} syncs in ${syncsMs[i]} ms`;
  });
  env.over = false;
  for (const member of minority) {
    const [name, begin] = pick(random, Object.entries(outages));
    const others = env.members.filter((other) => other !== member);
    begin(env, member, others);
    env.stats.add(`members that stay ${name}`);
    faults.push(`${member.name} is ${name}`);
  }
  const since = `lasting faults began (${faults.join(', ')})`;
  sim.trace('nemesis', () => since);
  const limitMs = progressBoundMs(electionMs, Math.max(...syncsMs));
  for (let round = 0; round < rounds; round++) {
    if (!checkMembersRespond({ ...parts, since }, majority, limitMs) || !sim.runFor(2 * electionMs)) return false;
  }
  sim.trace('nemesis', () => 'the lasting faults end');
  env.healAll();
  return true;
}
