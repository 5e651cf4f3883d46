import { existsSync } from 'node:fs';
import { sleep, systemClock } from '../../../base/clock.ts';
import { longWaits } from '../../../base/time/long-wait.ts';
import { UserError, messageOf } from '../../../base/user-error.ts';
import { hasOwnStore } from '../../state/config/external-store.ts';
import { linkName } from '../../state/config/machine-table.ts';
import { type Layout, type ReplicaPlace, allReplicas } from '../../state/layout/layout.ts';
import { programFileUnseenIn } from '../../../base/own-program.ts';
import type { ChangeLease } from '../../members/change-lease.ts';
import { outageAdvice, restartObstacle } from '../../members/majority.ts';
import { votersOf } from '../../members/replica-roles.ts';
import { StoreAdmin, memberOf } from '../../members/store-admin.ts';
import { endClients, killProcess } from '../../processes/component-signals.ts';
import { mayAnswer } from '../../processes/other-machines.ts';
import { stopProcesses } from '../../processes/stop-components.ts';
import { namespacesOf } from '../../processes/real-nodes.ts';
import { apiReadiness } from '../../members/status/api-readiness.ts';
import { describeMember } from '../../members/status/describe.ts';
import { endStart, runningStart, startOne } from './start-one.ts';

const askTimeoutMs = 5000;
const healthyWithinMs = 60_000;
const pauseMs = 200;
const graceMs = 10_000;

/**
 * True if the replica's API server is ready, and its store member is a voter that knows a leader. Readiness alone is
 * not enough, because the API server may be using another replica's member.
 */
async function isHealthy(layout: Layout, replica: ReplicaPlace): Promise<boolean> {
  if ((await apiReadiness(layout, replica.apiPort, askTimeoutMs)) !== undefined) return false;
  if (!hasOwnStore(layout.config)) return true;
  const member = await describeMember(layout, replica, askTimeoutMs).catch(() => undefined);
  if (member === undefined || member.members.some(({ id, learner }) => id === member.id && learner)) return false;
  return member.leader !== '' && member.errors.length === 0;
}

/** Returns the names of the healthy ones among `replicas`. */
export async function healthyOf(layout: Layout, replicas: readonly ReplicaPlace[]): Promise<string[]> {
  const asked = replicas.filter(({ name }) => mayAnswer(layout, name));
  const answers = await Promise.all(asked.map((replica) => isHealthy(layout, replica)));
  return asked.filter((_, i) => answers[i]).map(({ name }) => name);
}

/**
 * Returns the replicas that the store lists as voters; none if the store has no quorum. Also returns none in a
 * single-machine cluster, where membership.json records the voters.
 */
export async function votingInStore(layout: Layout): Promise<string[]> {
  if (layout.config.machines === undefined || layout.replicas.length === 0) return [];
  const members = await new StoreAdmin(layout, askTimeoutMs).list().catch(() => []);
  return allReplicas(layout).flatMap((place) => (memberOf(members, place)?.isLearner === false ? place.name : []));
}

/** Waits until the other replicas can serve without this component. */
async function untilDispensable(layout: Layout, name: string, signal?: AbortSignal): Promise<void> {
  const deadlineMs = systemClock.monotonicMs() + healthyWithinMs;
  const voters = [...new Set([...votersOf(layout), ...(await votingInStore(layout))])];
  const others = allReplicas(layout).filter((each) => each.name !== name);
  for (;;) {
    const obstacle = restartObstacle(layout, name, voters, await healthyOf(layout, others));
    signal?.throwIfAborted();
    if (obstacle === undefined) return;
    if (systemClock.monotonicMs() > deadlineMs) throw new UserError(`${obstacle}. ${outageAdvice(voters)}`);
    await sleep(pauseMs);
  }
}

/**
 * Throws if a running node cannot see this program's files. A node has a private /tmp and /run, in which it sees only
 * those of the host's folders that it needed when it started. In /opt and /var/lib, it may still see files that were
 * replaced.
 */
export function checkNodesSeeProgram(layout: Layout): void {
  for (const { name } of layout.nodes) {
    const { pid } = namespacesOf(layout).initOf(name);
    const root = `/proc/${pid}/root`;
    const hidden = existsSync(`${root}/proc`) && programFileUnseenIn(root);
    if (!hidden) continue;
    throw new UserError(
      `Nothing was changed: ${name} cannot see the current ${hidden}. Run \`kuorum down\` and \`kuorum up\`, which ` +
        'restarts all containers, or install Kuorum and Node.js in a new folder below your home folder',
    );
  }
}

/**
 * Restarts a running component with the Kuorum installation that runs this command. A node's containers keep running.
 * Without `lease`, it does not wait for the other replicas to be healthy, and so may cause an outage.
 */
export async function restartComponent(
  layout: Layout,
  name: string,
  lease: ChangeLease | undefined,
  signal?: AbortSignal,
): Promise<void> {
  const isReplica = layout.replicas.some((replica) => replica.name === name);
  if (lease !== undefined && (isReplica || name === linkName)) {
    await longWaits.during(
      `the other replicas, which must be healthy before ${name} restarts`,
      untilDispensable(layout, name, signal),
    );
    await lease.hold();
  }
  if (isReplica) await endClients(layout, name);
  // stop a kubelet with SIGKILL, because after SIGTERM it would terminate its pods
  if (layout.nodes.some((node) => node.name === name)) await killProcess(layout, name, { isStopping: true });
  else await stopProcesses(layout, [name], graceMs);
  await startOne(layout, name).catch((error: unknown) => {
    const next = `The other components keep running. Run \`kuorum start ${name}\` with the old or the new version`;
    throw new UserError(`${messageOf(error)}\n${next}`, 1, { cause: error });
  });
  // a link restart disconnects this machine's replicas; wait for them, so that the next machine can restart safely
  if (name !== linkName || lease === undefined) return;
  const running = layout.replicas.filter((replica) => mayAnswer(layout, replica.name));
  await Promise.all(running.map((replica) => endStart(layout, runningStart(layout, replica.name))));
}
