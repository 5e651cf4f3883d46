import { isReady } from '../../api/meta/conditions.ts';
import { nodes } from '../../client/resources.ts';
import type { WebLoad } from '../load/web-load.ts';
import { pause, until } from '../waits.ts';
import { postpone, victimOf, type Inject, type Injected, type InjectionContext } from './injector.ts';
import { allPods } from './pod-faults.ts';
import { movesOf, tolerationSecondsMax } from './pod-moves.ts';

/** The time for the controllers to notice a lost node, and for new pods to become ready. */
const replacementMs = 20_000;
const pollMs = 400;

/** Waits until a node works again and the web workload has recovered from the fault. */
const recovered = async (web: WebLoad, node: string): Promise<string | undefined> =>
  (await web.untilNodeReady(node)) ?? (await web.untilServes()) ?? (await web.untilNoneEnds()) ?? web.untilNoneHangs();

/**
 * Lists the pods before a node fault. The returned function reports which of them have moved since. With `waits`, that
 * function first waits until the node is marked unreachable and all pods that can move have moved.
 */
async function followPods(injection: InjectionContext, waits: boolean): Promise<Injected['linger']> {
  const { client, cluster, signal } = injection;
  const node = victimOf(injection);
  const graceMs = cluster.layout.config.timeouts.nodeGracePeriod;
  const before = (await allPods(client)) ?? [];
  const moves = async () => {
    const now = await allPods(client);
    return now && movesOf(node, before, now, graceMs);
  };
  const isOver = async (): Promise<boolean> => {
    await pause(pollMs, signal);
    return !isReady(await client.resource(nodes).get(node)) && (await moves())?.isPending === false;
  };
  return async () => {
    if (waits) await until(isOver, graceMs + tolerationSecondsMax * 1000 + replacementMs, signal);
    return (await moves())?.text ?? `it is unknown whether pods moved from ${node}, because the API does not answer`;
  };
}

type Change = (injection: InjectionContext, node: string) => Promise<unknown>;

/**
 * Returns a fault that makes a node unreachable.
 * Unless the scenario sets a duration, the fault lasts until the node's pods have been replaced on other nodes.
 */
const silencing =
  (detail: string, begin: Change, end: Change): Inject =>
  async (injection) => {
    const { web, scheduled, signal } = injection;
    const node = victimOf(injection);
    const waits = scheduled.entry.durationMs === undefined;
    const linger = await followPods(injection, waits);
    await begin(injection, node);
    const heal = async (): Promise<string | undefined> => {
      const problem = waits && !signal.aborted ? await web?.untilServes(node) : undefined;
      await end(injection, node);
      return problem ?? (web && recovered(web, node));
    };
    return { detail, linger, heal };
  };

const suspend: Change = ({ cluster }, node) => cluster.pause(node);
const resume: Change = ({ cluster }, node) => cluster.resume(node);

export const powerCut = silencing(
  'power cut',
  ({ cluster }, node) => cluster.killNode(node, false),
  ({ cluster }, node) => cluster.startAndWait(node),
);

/** Pauses a node. When the node resumes, it must clean up the pods that have moved to other nodes meanwhile. */
export const pauseNode = silencing('SIGSTOP to the kubelet and all containers', suspend, resume);

const cutNetwork = silencing(
  'no packet leaves or enters',
  ({ cluster }, node) => cluster.shellOf(node).cut(),
  ({ cluster }, node) => cluster.shellOf(node).join(),
);

/**
 * Disconnects a node from the network. A simulated node has no network to cut, so it is paused instead, which looks the
 * same to the cluster.
 */
export const cutNode: Inject = (injection) =>
  (injection.cluster.shellOf(victimOf(injection)).exists ? cutNetwork : pauseNode)(injection);

/** Maps the uid of each web pod on the node to a string that changes when one of the pod's containers restarts. */
async function containersOn(web: WebLoad, node: string): Promise<Map<string, string>> {
  const own = (await web.pods()).filter(({ spec }) => spec?.nodeName === node);
  return new Map(
    own.map(({ metadata, status }) => {
      const ids = (status?.containerStatuses ?? []).map(
        ({ containerID, restartCount }) => `${containerID} ${restartCount}`,
      );
      return [metadata?.uid ?? '', ids.join()];
    }),
  );
}

async function changedContainers(web: WebLoad, node: string, before: ReadonlyMap<string, string>) {
  let now = before;
  const list = async (): Promise<boolean> => {
    now = await containersOn(web, node);
    return true;
  };
  if (!(await until(list, replacementMs))) return 'the API does not list the pods';
  const changed = [...before].filter(([uid, ids]) => now.has(uid) && now.get(uid) !== ids);
  return changed.length === 0 ? undefined : `${changed.length} containers did not survive the restart of their kubelet`;
}

export const killKubelet: Inject = async (injection) => {
  const { cluster, web } = injection;
  const victim = victimOf(injection);
  const before = web && (await containersOn(web, victim).catch(postpone));
  const linger = await followPods(injection, false);
  await cluster.killNode(victim, true);
  return {
    detail: 'SIGKILL to the kubelet',
    linger,
    heal: async () => {
      await cluster.startAndWait(victim);
      if (web === undefined || before === undefined) return undefined;
      const problem = (await web.untilNodeReady(victim)) ?? (await changedContainers(web, victim, before));
      return problem ?? recovered(web, victim);
    },
  };
};
