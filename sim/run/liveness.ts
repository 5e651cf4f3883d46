import type { SimMember, Simulator } from '../simulator/types.ts';
import type { FaultEnv } from './fault-env.ts';
import { settleMembership } from './member-changes.ts';
import { bytesOf } from '../../check/wire.ts';
import type { WatcherClient } from './watcher.ts';
import type { WorkloadClient } from './workload.ts';

/** How long each kind of recovery may take after all faults have ended, in milliseconds of virtual time. */
export interface LivenessBounds {
  readonly leaderMs: number;
  readonly progressMs: number;
  readonly convergeMs: number;
  readonly watchMs: number;
  readonly membershipMs: number;
  readonly leasesMs: number;
}

/**
 * The bounds allow for a call that hangs for its whole timeout (10 s) before its client retries, and for a few election
 * timeouts that TCP retransmissions and restarted members may cost.
 */
export const livenessBounds = (electionMs: number): LivenessBounds => ({
  leaderMs: 10 * electionMs + 5_000,
  progressMs: 10 * electionMs + 25_000,
  convergeMs: 10 * electionMs + 20_000,
  watchMs: 10_000,
  membershipMs: 10 * electionMs + 20_000,
  // allows for twice the longest TTL, because a new leader restarts the TTL of each lease
  leasesMs: 10 * electionMs + 15_000,
});

const checkEveryMs = 100;
const askLeasesEveryMs = 1000;

export interface LivenessParts {
  readonly sim: Simulator;
  readonly env: FaultEnv;
  readonly clients: readonly WorkloadClient[];
  readonly watchers: readonly WatcherClient[];
  readonly bounds: LivenessBounds;
  /** names the event from which the bounds are measured, for error messages */
  readonly since: string;
  settled?: 'asked' | 'known' | undefined;
}

/** Runs the simulation until `holds` is true. Reports a liveness violation if that takes over `limitMs`. */
function reaches(
  { sim, since }: LivenessParts,
  limitMs: number,
  holds: () => boolean,
  describeFailure: () => string,
): boolean {
  for (const endMs = sim.nowMs + limitMs; ;) {
    if (sim.failures.length > 0) return false;
    if (holds()) return true;
    if (sim.nowMs >= endMs) break;
    if (!sim.runFor(checkEveryMs)) return false;
  }
  const error = new Error(`${limitMs} ms after ${since} ${describeFailure()}`);
  sim.fail({ kind: 'liveness', timeMs: sim.nowMs, error });
  return false;
}

const describeMember = (member: SimMember): string => {
  const { name, life, status, error } = member;
  if (status === undefined) return `${name} is ${life}${error ? ` (${error.message})` : ''}`;
  return `${name} is ${status.role} of term ${status.term}, commit ${status.commit}, applied ${status.applied}`;
};
const describeAll = ({ env }: LivenessParts): string => env.members.map(describeMember).join('; ');

/**
 * True once `settleMembership` has read the member list and completed interrupted membership changes. The first call
 * starts `settleMembership`, and later calls restart it if it failed.
 */
function settles(parts: LivenessParts): boolean {
  if (parts.settled === undefined) {
    parts.settled = 'asked';
    void settleMembership(parts.env).then((known) => (parts.settled = known ? 'known' : undefined));
  }
  return parts.settled === 'known';
}

/**
 * Requests that need the leader but change nothing: a read, a delete of a missing key, and a query of a lease's TTL.
 */
const quorumRequests: readonly (readonly [method: string, request: object])[] = [
  ['KV/Range', { key: bytesOf('nobody') }],
  ['KV/DeleteRange', { key: bytesOf('nobody') }],
  ['Lease/LeaseTimeToLive', { ID: 1n }],
];
const askAgainMs = 200;

/**
 * Checks that each member responds. Without this check, clients could succeed through the other members while one
 * member never responds.
 */
export function checkMembersRespond(parts: LivenessParts, members: readonly SimMember[], limitMs: number): boolean {
  const { sim, env } = parts;
  const open = new Set<string>();
  const ask = async (member: SimMember, [method, request]: (typeof quorumRequests)[number]): Promise<void> => {
    const what = `${method} at ${member.name}`;
    open.add(what);
    while (open.has(what) && sim.failures.length === 0) {
      const isAnswered = await env.admin.call(member.place, method, request, { timeoutMs: limitMs / 2 }).then(
        () => true,
        () => false,
      );
      if (isAnswered || member.status?.confState.learners.includes(member.id) === true) open.delete(what);
      else await sim.sleep(askAgainMs);
    }
  };
  for (const member of members) for (const quorumRequest of quorumRequests) void ask(member, quorumRequest);
  return reaches(
    parts,
    limitMs,
    () => open.size === 0,
    () => `no response to ${[...open].join(', ')}: ${describeAll(parts)}`,
  );
}

/**
 * Checks that there is a leader, that every client makes progress, and that every member runs and responds. Returns
 * false on a violation.
 */
export function checkLiveness(parts: LivenessParts): boolean {
  const { sim, env, clients, bounds } = parts;
  const fromMs = sim.nowMs;
  return (
    reaches(
      parts,
      bounds.leaderMs,
      () => sim.cluster.leader() !== undefined,
      () => `there is no leader: ${describeAll(parts)}`,
    ) &&
    reaches(
      parts,
      bounds.membershipMs,
      () => !env.membershipBusy && settles(parts),
      () => `no member returns the member list: ${describeAll(parts)}`,
    ) &&
    reaches(
      parts,
      bounds.progressMs,
      () => clients.every(({ lastSuccessMs }) => lastSuccessMs > fromMs),
      () => {
        const stuck = clients.filter(({ lastSuccessMs }) => lastSuccessMs <= fromMs);
        return `${stuck.map(({ name }) => name).join(', ')} made no progress: ${describeAll(parts)}`;
      },
    ) &&
    reaches(
      parts,
      bounds.leaderMs,
      () => env.members.every(({ life }) => life === 'running'),
      () => `not all members run: ${describeAll(parts)}`,
    ) &&
    checkMembersRespond(parts, env.members, bounds.leaderMs)
  );
}

/** Checks that all leases end when no client keeps them alive. */
export function checkLeases(parts: LivenessParts): boolean {
  const { sim, env, bounds } = parts;
  let left: string | undefined = 'not known';
  let asked = false;
  const ask = async (): Promise<void> => {
    asked = true;
    const at = sim.cluster.leader();
    try {
      if (at === undefined) return;
      const answer = await env.admin.call<{ leases: { ID: bigint }[] }>(at.place, 'Lease/LeaseLeases', {});
      left = answer.leases.map(({ ID }) => String(ID)).join(', ');
    } finally {
      await sim.sleep(askLeasesEveryMs);
      asked = false;
    }
  };
  return reaches(
    parts,
    bounds.leasesMs,
    () => {
      if (!asked && left !== '') ask().catch(() => {});
      return left === '';
    },
    () => `leases have not ended: ${left}`,
  );
}

/**
 * Checks that the members converge to the same state after the last write.
 * Leases may still expire and change the store, so it waits until all members have the same applied index at once.
 */
export function checkConvergence(parts: LivenessParts): boolean {
  const { env, sim, watchers, bounds } = parts;
  const equal = (): boolean => {
    const applied = env.members.map(({ status }) => status?.applied);
    if (new Set(applied).size !== 1 || applied[0] === undefined) return false;
    const states = env.members.map(({ place }) => sim.cluster.stateOf(place));
    return new Set(states.map((state) => state && `${state.revision}/${state.appliedIndex}`)).size === 1;
  };
  const converged = reaches(parts, bounds.convergeMs, equal, () => `members are not equal: ${describeAll(parts)}`);
  if (!converged) return false;
  const waiting = (): SimMember[] => env.members.filter(({ etcd }) => etcd && etcd.describe().proposalsPending > 0);
  const answered = reaches(
    parts,
    bounds.convergeMs,
    () => waiting().length === 0,
    () =>
      `proposals are still pending on: ${waiting()
        .map(({ name }) => name)
        .join(', ')}`,
  );
  if (!answered) return false;
  const hashes = env.members.map(({ place }) => sim.cluster.stateOf(place)?.hash);
  if (new Set(hashes).size > 1) {
    const text = `members have the same applied index but different hashes: ${hashes.join(', ')}`;
    sim.fail({ kind: 'check', timeMs: sim.nowMs, error: new Error(text) });
    return false;
  }
  const revision = sim.cluster.stateOf(env.members[0]!.place)!.revision;
  let asked = 0;
  return reaches(
    parts,
    bounds.watchMs,
    () => {
      if (asked++ % 10 === 0) for (const watcher of watchers) watcher.askProgress();
      return watchers.every((watcher) => watcher.isCurrent(revision));
    },
    () => {
      const behind = watchers.filter((watcher) => !watcher.isCurrent(revision));
      const list = behind.map((watcher) => `${watcher.name} (${watcher.describe()})`).join('; ');
      return `watches have not reached revision ${revision}: ${list}`;
    },
  );
}
