import { allContainerStatuses } from '../../api/pods/containers.ts';
import type { Pod } from '../../api/types/core-v1.ts';
import { ifFound, messageOf } from '../../client/api-errors.ts';
import { pods } from '../../client/resources.ts';
import type { KubeClient } from '../../client/types.ts';
import type { NodeShell } from '../cluster/node-shell.ts';
import type { FaultSettings } from './fault-settings.ts';
import { unlessAborted } from '../../base/abort.ts';
import { NotNowError, postpone, type Inject, type InjectionContext } from './injector.ts';

const listMs = 5000;

/** Lists all pods. Resolves with undefined if the request fails or times out. */
export const allPods = (client: KubeClient): Promise<Pod[] | undefined> =>
  unlessAborted(client.resource(pods).list(), AbortSignal.timeout(listMs)).then(
    ({ items }) => items,
    () => undefined,
  );

/** Returns the names of the running pods that a fault selects. */
export async function runningPods(
  client: KubeClient,
  { target, namespace = 'default' }: FaultSettings,
): Promise<string[]> {
  const { items } = await client.resource(pods).list({ namespace, labelSelector: target });
  return items
    .filter(({ metadata, status }) => status?.phase === 'Running' && metadata?.deletionTimestamp === undefined)
    .map(({ metadata }) => metadata?.name ?? '');
}

const namespaceOf = ({ scheduled }: InjectionContext): string => scheduled.entry.namespace ?? 'default';

export const killPods: Inject = async (injection) => {
  const resource = injection.client.resource(pods);
  const kill = (name: string) => ifFound(resource.delete(name, namespaceOf(injection), { gracePeriodSeconds: 0 }));
  const results = await Promise.allSettled(injection.victims.map(kill));
  const failed = results.find((result) => result.status === 'rejected');
  if (!results.some((result) => result.status === 'fulfilled' && result.value)) {
    if (failed) postpone(failed.reason);
    throw new NotNowError('its pods are gone');
  }
  const remark = failed ? `; not every deletion succeeded: ${messageOf(failed.reason)}` : '';
  return { detail: `deleted without a grace period${remark}`, heal: async () => undefined };
};

type Undo = () => Promise<unknown>;

/**
 * Returns a fault that calls `begin` for each pod, on the pod's node. `begin` returns a function that undoes its
 * effect.
 */
const onNodes =
  (detail: string, begin: (pod: Pod, node: NodeShell) => Promise<Undo>): Inject =>
  async (injection) => {
    const undos: Undo[] = [];
    const heal = async (): Promise<undefined> => void (await Promise.all(undos.map((undo) => undo())));
    try {
      for (const name of injection.victims) {
        const pod = await ifFound(injection.client.resource(pods).get(name, namespaceOf(injection))).catch(postpone);
        if (pod === undefined) throw new NotNowError(`${name} is gone`);
        const node = injection.cluster.shellOf(pod.spec?.nodeName ?? '');
        if (!node.exists || (await node.signalContainers(containersOf(pod), '0')) === 0)
          throw new NotNowError(`${name} has no process on this machine: it is simulated, or its containers are down`);
        const undo = await begin(pod, node);
        // if the node was killed meanwhile, the fault has ended with it, and there is nothing to undo
        undos.push(async () => node.exists && undo());
      }
    } catch (error) {
      await heal();
      throw error;
    }
    return { detail, heal };
  };

const containersOf = (pod: Pod): string[] =>
  allContainerStatuses(pod).flatMap(({ containerID = '' }) => /\/\/(\w+)$/.exec(containerID)?.[1] ?? []);

export const pausePods = onNodes('SIGSTOP to all processes', async (pod, node) => {
  // signal twice, because the first round may miss a child process that is forked at that moment
  await node.signalContainers(containersOf(pod), 'STOP');
  await node.signalContainers(containersOf(pod), 'STOP');
  return () => node.signalContainers(containersOf(pod), 'CONT');
});

export const cutPods = onNodes('no packet leaves or enters', async ({ metadata, spec, status }, node) => {
  if (spec?.hostNetwork) throw new NotNowError(`${metadata?.name} uses the network of its node; use node-cut`);
  const table = `chaos-${metadata?.uid}`;
  await node.cutAddresses(table, status?.podIPs?.map(({ ip }) => ip) ?? []);
  return () => node.join(table);
});
