import { isReady } from '../../api/meta/conditions.ts';
import { systemClock } from '../../base/clock.ts';
import type { Node } from '../../api/types/core-v1.ts';
import { nodes } from '../../client/resources.ts';
import type { KubeClient } from '../../client/types.ts';
import { UserError, messageOf } from '../../base/user-error.ts';
import { checkMajorityLeft, hasLog, lossText, lostReplicas, noteStarted } from '../membership/lost-replicas.ts';
import { isRejoining } from '../membership/damage.ts';
import { replicaRoles } from '../membership/replica-roles.ts';
import { adminClient } from '../pki/admin-client.ts';
import { ensurePki } from '../pki/cluster-pki.ts';
import { renewKubeconfigs } from '../kubeconfig/merged-contexts.ts';
import { apiReadiness } from '../status/cluster-status.ts';
import { ensureFirstObjects, untilAnswered } from './first-objects.ts';
import { removeLeftCgroups } from '../../node/namespaces/left-cgroups.ts';
import { haltsOf } from '../processes/fleet.ts';
import { boundaryName, fleetName } from '../layout/layout.ts';
import type { Layout, ReplicaPlace } from '../layout/layout.ts';
import { isRestored } from '../layout/state.ts';
import { ownComponents } from '../processes/own-components.ts';
import { logBytesOf, stateOf } from '../processes/processes.ts';
import { healReplicas, replicasToHeal } from './heal-replicas.ts';
import { joinReplica } from './join-replica.ts';
import { nodeReadiness } from './node-readiness.ts';
import { copyRestoredVolumes } from './restored-volumes.ts';
import { startNow, untilReady } from './start-one.ts';
import type { Start } from './start-one.ts';
import { StartOutcome } from './start-outcome.ts';
import type { Progress } from './start-outcome.ts';
import { ensureWantedNodes } from './wanted-nodes.ts';

/** Checks the nodes of a fleet, except for halted ones. */
async function fleetReadiness(layout: Layout, client: KubeClient): Promise<string | undefined> {
  try {
    const { items } = await client.resource<Node>(nodes).list({ resourceVersion: '0' });
    const ready = items.filter(isReady);
    const wanted = layout.fleet.length - Object.keys(haltsOf(layout)).length;
    return ready.length >= wanted ? undefined : `${ready.length} of ${wanted} nodes are ready`;
  } catch (error) {
    return messageOf(error);
  }
}

/** Starts the stopped components, except for those that are `isOut`, and returns the starts by name. */
function startMissing(layout: Layout, isOut: (component: string) => boolean): Map<string, Start> {
  const startedNow = new Map<string, Start>();
  for (const component of ownComponents(layout)) {
    if (isOut(component) || stateOf(layout, component).pid !== undefined) continue;
    startedNow.set(component, startNow(layout, component));
  }
  return startedNow;
}

/**
 * Starts the stopped components, and waits until all are ready: API servers answer /readyz, and nodes
 * are Ready. All start at the same time. Replicas without data join the others
 * when those are ready. Damaged ones heal. Removed ones stay down.
 *
 * Rejects if the cluster does not work. Otherwise resolves with a text for each faulty component, which names the next step.
 */
export async function bringUp(layout: Layout, progress: Progress): Promise<readonly string[]> {
  const began = systemClock.monotonicMs();
  removeLeftCgroups();
  const isNew = noteStarted(layout).length === 0;
  const lost = lostReplicas(layout);
  checkMajorityLeft(layout, lost);
  const renewed = await ensurePki(layout);
  renewKubeconfigs(layout);
  if (renewed.length > 0) progress('certificates', `made ${renewed.length}`, systemClock.monotonicMs() - began);
  const roles = replicaRoles(layout);
  const members = layout.replicas.filter(({ name }) => roles[name] === undefined);
  const isOut = (name: string): boolean => roles[name] !== undefined || lost.some((replica) => replica.name === name);
  const startedNow = startMissing(layout, isOut);
  const outcome = new StartOutcome({ members: members.map(({ name }) => name), isNew, progress });
  for (const replica of lost) outcome.faults.set(replica.name, lossText(replica));
  const servers = layout.replicas.map((r) => r.apiUrl);
  const client = adminClient(layout, servers, 'kuorum-up');
  try {
    await untilAllReady(layout, { startedNow, outcome, client, replicas: members.filter(({ name }) => !isOut(name)) });
    await healDamaged(layout, outcome, progress);
    for (const replica of layout.replicas) {
      if (replicaRoles(layout)[replica.name] !== 'joins' || isRejoining(layout, replica.name)) continue;
      const joined = joinReplica(layout, replica, () => {});
      await outcome.add(replica.name, 'joined', joined);
    }
    await ensureFirstObjects(client, layout, isNew);
    const restored = isRestored(layout.dataDir);
    if (!isNew || restored || layout.config.nodes.groups.length > 0) {
      await untilAnswered(() => ensureWantedNodes(client, layout.config));
    }
    if (restored) await copyRestoredVolumes(client, layout, progress);
  } finally {
    await client.close();
  }
  return [...outcome.faults.values()];
}

/** Heals damaged replicas. If that fails, adds the reason to their faults. */
async function healDamaged(layout: Layout, { faults }: StartOutcome, progress: Progress): Promise<void> {
  const began = systemClock.monotonicMs();
  const damaged = replicasToHeal(layout);
  const obstacle = await healReplicas(layout, () => {}).catch(messageOf);
  for (const name of damaged) {
    if (replicasToHeal(layout).includes(name)) {
      faults.set(name, `${faults.get(name) ?? `${name} is damaged`}\n    it cannot heal yet: ${obstacle ?? ''}`);
    } else {
      faults.delete(name);
      progress(name, 'healed', systemClock.monotonicMs() - began);
    }
  }
}

interface Wait {
  readonly startedNow: ReadonlyMap<string, Start>;
  readonly outcome: StartOutcome;
  readonly client: KubeClient;
  readonly replicas: readonly ReplicaPlace[];
}

async function untilAllReady(layout: Layout, { startedNow, outcome, client, replicas }: Wait): Promise<void> {
  const wait = (component: string, ready: () => Promise<string | undefined>): Promise<void> => {
    const ranBefore = {
      component,
      atMs: systemClock.monotonicMs(),
      logBytes: logBytesOf(layout, component),
      begun: Promise.resolve(),
    };
    const start = startedNow.get(component);
    if (start === undefined && stateOf(layout, component).state === 'paused') {
      const paused = Promise.reject<number>(new UserError(`${component} is paused`));
      return outcome.add(component, 'was running', paused, `let it continue with \`kuorum resume ${component}\``);
    }
    return outcome.add(component, start ? 'ready' : 'was running', untilReady(layout, start ?? ranBefore, ready));
  };
  // do not check the others before there is an API server, because checks would slow its start
  let isServed = replicas.length === 0;
  const served = (ask: () => Promise<string | undefined>): Promise<string | undefined> =>
    isServed ? ask() : Promise.resolve('no API server is ready');
  const noted = new Set<ReplicaPlace>();
  const replicaReadiness = async (replica: ReplicaPlace): Promise<string | undefined> => {
    // note each start at once, because this process may die while the replicas accept writes
    if (!noted.has(replica) && hasLog(replica)) {
      noteStarted(layout);
      noted.add(replica);
    }
    const problem = await apiReadiness(layout, replica.apiPort);
    isServed ||= problem === undefined;
    return problem;
  };
  await Promise.all([
    wait('front', () => served(() => apiReadiness(layout, layout.config.port))),
    ...replicas.map((replica) => wait(replica.name, () => replicaReadiness(replica))),
    ...layout.nodes.map(({ name }) => wait(name, () => served(() => nodeReadiness(client, name)))),
    ...(startedNow.has(boundaryName) ? [wait(boundaryName, () => Promise.resolve(undefined))] : []),
    ...(layout.fleet.length > 0 ? [wait(fleetName, () => served(() => fleetReadiness(layout, client)))] : []),
  ]);
}
