import { alarmBehind } from '../../../client/store-alarms.ts';
import { isReady, conditionOf } from '../../../api/meta/conditions.ts';
import type { Node } from '../../../api/types/core-v1.ts';
import { type Clock, systemClock } from '../../../base/clock.ts';
import { UserError } from '../../../base/user-error.ts';
import { ifFound, isRefusedWrite, isWebhookDown, messageOf } from '../../../client/api-errors.ts';
import { namespaces, nodes } from '../../../client/resources.ts';
import type { KubeClient } from '../../../client/types.ts';
import { linkName } from '../../state/config/machine-table.ts';
import { routerName, fleetName, type Layout } from '../../state/layout/layout.ts';
import { hasLog, noteStarted } from '../../members/lost-replicas.ts';
import { haltsOf } from '../../processes/fleet.ts';
import { linkReadiness } from '../../processes/other-machines.ts';
import { apiReadiness } from '../../members/status/api-readiness.ts';

/** While a node stays unready, we test this often whether an alarm or admission refuses its writes. */
const writePauseMs = 5000;

/** A webhook may run in a pod that is still starting, so it may be down for this long. */
const webhookStartMs = 30_000;

/** How long to wait until a controller removes a ready node's taint. It is short, because the controller may be off. */
const untaintMs = 1000;
const stillTainted = 'the node still has the taint node.kubernetes.io/not-ready';

/** The store or admission refuses a node's writes. Its kubelet keeps trying, so it needs no restart. */
export class BlockedNodeError extends UserError {}

/** Repeats a kubelet's first writes as dry runs. It updates the Node itself only if needed, so we try that late. */
async function tryNodeWrite(client: KubeClient, name: string, isLate: boolean): Promise<void> {
  const node = await ifFound(client.resource(nodes).get(name));
  if (node === undefined) await client.request('POST', '/api/v1/nodes?dryRun=All', { metadata: { name } });
  else await client.request('PUT', `/api/v1/nodes/${name}/status?dryRun=All`, node);
  if (node !== undefined && isLate) await client.request('PUT', `/api/v1/nodes/${name}?dryRun=All`, node);
}

/** Throws if waiting cannot make the node ready. */
async function refuseBlocked(client: KubeClient, node: string, waitedMs: () => number): Promise<void> {
  // the namespace exists, but a store with an alarm refuses the write before it notices that
  const answer = await client
    .resource(namespaces)
    .create({ metadata: { name: 'default' } })
    .catch(messageOf);
  const alarm = typeof answer === 'string' ? alarmBehind(answer) : undefined;
  if (alarm !== undefined)
    throw new BlockedNodeError(`${node} cannot start, because ${alarm.text}\n    ${alarm.advice}`);
  await tryNodeWrite(client, node, waitedMs() >= webhookStartMs).catch((error: unknown) => {
    if (!isRefusedWrite(error) || (isWebhookDown(error) && waitedMs() < webhookStartMs)) return;
    throw new BlockedNodeError(
      `${node} cannot start, because writes of its Node are refused: ${error.message}\n` +
        '    Change or delete that webhook or policy with kubectl. The node then starts by itself',
    );
  });
}

/**
 * Returns why the node is not ready, or undefined.
 * The Ready condition may be left over from an earlier kubelet process, so this also checks that the kubelet answers.
 */
async function nodeReadiness(client: KubeClient, name: string): Promise<string | undefined> {
  try {
    const { spec, status } = await client.resource<Node>(nodes).get(name);
    const ready = conditionOf({ status }, 'Ready');
    if (ready?.status !== 'True') return ready?.message ?? `Ready is ${ready?.status ?? 'not set'}`;
    // the kubelets of older Kuorum versions listen on no port, so they cannot be asked
    if (status?.daemonEndpoints?.kubeletEndpoint?.Port) {
      await client.request('GET', `/api/v1/nodes/${name}/proxy/configz`);
    }
    return spec?.taints?.some(({ key }) => key === 'node.kubernetes.io/not-ready') ? stillTainted : undefined;
  } catch (error) {
    return messageOf(error);
  }
}

/** Checks the simulated nodes that share one process (a fleet), except those that the user has stopped or paused. */
async function fleetReadiness(layout: Layout, client: KubeClient): Promise<string | undefined> {
  try {
    const { items } = await client.resource<Node>(nodes).list({ resourceVersion: '0' });
    const halts = haltsOf(layout);
    const wanted = new Set(layout.fleet.map(({ name }) => name).filter((name) => halts[name] === undefined));
    const ready = items.filter((node) => wanted.has(node.metadata?.name ?? '') && isReady(node));
    return ready.length >= wanted.size ? undefined : `${ready.length} of ${wanted.size} nodes are ready`;
  } catch (error) {
    return messageOf(error);
  }
}

/**
 * Returns a readiness check for a node or the fleet, which throws if waiting cannot help. It measures time instead of
 * counting checks, because a webhook that does not answer makes each check take seconds.
 */
export function nodeCheck(
  layout: Layout,
  client: KubeClient,
  name: string,
  clock: Pick<Clock, 'monotonicMs'> = systemClock,
): () => Promise<string | undefined> {
  const startMs = clock.monotonicMs();
  const waitedMs = (): number => clock.monotonicMs() - startMs;
  let writeDueMs = writePauseMs;
  let untaintDueMs: number | undefined;
  return async () => {
    const problem = name === fleetName ? await fleetReadiness(layout, client) : await nodeReadiness(client, name);
    if (problem === stillTainted) {
      untaintDueMs ??= waitedMs() + untaintMs;
      return waitedMs() < untaintDueMs ? problem : undefined;
    }
    if (problem !== undefined && waitedMs() >= writeDueMs) {
      await refuseBlocked(client, name === fleetName ? layout.fleet.at(-1)!.name : name, waitedMs);
      writeDueMs = waitedMs() + writePauseMs;
    }
    return problem;
  };
}

/**
 * Returns a readiness check for components that start together. The check resolves with the reason why a component is
 * not ready, or with undefined.
 */
export function readinessChecks(layout: Layout, client: KubeClient): (name: string) => Promise<string | undefined> {
  let isServed = layout.config.machines !== undefined; // with several machines, another one may serve the API
  const noted = new Set<string>();
  const checks = new Map<string, ReturnType<typeof nodeCheck>>();
  return async (name) => {
    const replica = layout.replicas.find((each) => each.name === name);
    if (replica !== undefined) {
      // record at once that the replica has a Raft log, so that a later loss of the log is detected even if we crash
      if (!noted.has(name) && hasLog(replica)) {
        noteStarted(layout);
        noted.add(name);
      }
      const problem = await apiReadiness(layout, replica.apiPort);
      isServed ||= problem === undefined;
      return problem;
    }
    if (name === routerName) return undefined;
    if (name === linkName) return linkReadiness(layout);
    // do not check the balancer and the nodes before an API server is ready, because that slows the server's start
    if (!isServed) return 'no API server is ready';
    if (name === 'front') return apiReadiness(layout, layout.config.port);
    const check = checks.getOrInsertComputed(name, () => nodeCheck(layout, client, name));
    return check();
  };
}
