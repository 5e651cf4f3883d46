import type { WebLoad } from '../load/web-load.ts';
import { NotNowError, victimOf } from './injector.ts';
import type { Inject, Strike } from './injector.ts';

const webOf = ({ web }: Strike): WebLoad => {
  if (web === undefined) throw new NotNowError('the cluster has no nodes');
  return web;
};

/** Runs the steps until one returns a problem. */
async function firstProblem(steps: readonly (() => Promise<string | undefined>)[]): Promise<string | undefined> {
  for (const step of steps) {
    const problem = await step();
    if (problem !== undefined) return problem;
  }
  return undefined;
}

/** Waits until a node works again, and nothing is left of its fault. */
const recovered = (web: WebLoad, node: string): Promise<string | undefined> =>
  firstProblem([
    () => web.untilNodeReady(node),
    () => web.untilServes(),
    () => web.untilNoneEnds(),
    () => web.untilNoneHangs(),
  ]);

/** Kills a node. Its pods must serve from another node before it returns. */
export const powerCut: Inject = async (strike) => {
  const { cluster } = strike;
  const [victim, web] = [victimOf(strike), webOf(strike)];
  await cluster.killNode(victim, false);
  return {
    detail: 'power cut',
    heal: async () => {
      const moved = await web.untilServes(victim);
      await cluster.startNode(victim);
      return moved ?? recovered(web, victim);
    },
  };
};

/** Cuts a node off while its containers keep running. As after a power cut, its pods must serve from another node. */
export const cutNode: Inject = async (strike) => {
  const { cluster } = strike;
  const [victim, web] = [victimOf(strike), webOf(strike)];
  const network = cluster.networkOf(victim);
  await network.cut();
  return {
    detail: 'no packet leaves or enters',
    heal: async () => {
      const moved = await web.untilServes(victim);
      await network.join();
      return moved ?? recovered(web, victim);
    },
  };
};

/** Returns the containers of a node by the uids of their pods. A restarted container has another text. */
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
  const now = await containersOn(web, node);
  const changed = [...before].filter(([uid, ids]) => now.has(uid) && now.get(uid) !== ids);
  return changed.length === 0 ? undefined : `${changed.length} containers did not outlive their kubelet`;
}

export const killKubelet: Inject = async (strike) => {
  const { cluster } = strike;
  const [victim, web] = [victimOf(strike), webOf(strike)];
  const before = await containersOn(web, victim);
  await cluster.killNode(victim, true);
  return {
    detail: `SIGKILL to the kubelet of ${before.size} pods`,
    heal: async () => {
      await cluster.startNode(victim);
      return firstProblem([
        () => web.untilNodeReady(victim),
        () => changedContainers(web, victim, before),
        () => recovered(web, victim),
      ]);
    },
  };
};

/** Pauses a node. After a long pause its pods have moved, and the node must remove their remains when it returns. */
export const pauseNode: Inject = async (strike) => {
  const { cluster } = strike;
  const [victim, web] = [victimOf(strike), webOf(strike)];
  await cluster.pause(victim);
  return {
    detail: 'SIGSTOP to the kubelet and all containers',
    heal: async () => {
      await cluster.resume(victim);
      return recovered(web, victim);
    },
  };
};
