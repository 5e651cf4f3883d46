import pLimit from 'p-limit';
import { pinnedValue } from '../../api/meta/fields.ts';
import { parseLabelSelector } from '../../api/meta/labels.ts';
import type { Pod } from '../../api/types/core-v1.ts';
import type { ObjectMeta } from '../../api/types/meta-v1.ts';
import { linkedAbort } from '../../base/abort.ts';
import { timeoutSignal } from '../../base/time/timeout.ts';
import { isForbidden, isNotFound } from '../api-errors.ts';
import { nodes } from '../resources.ts';
import type { KubeClient } from '../types.ts';
import type { PodScope } from './pod-scope.ts';
import { readLines } from './read-lines.ts';
import type { ContainerChoice } from './sources-of-pod.ts';
import type { LogLine, LogRange, LogSource } from './types.ts';

/** A deleted pod whose logs are still on its node. Only Kuorum's nodes keep such logs. */
export interface DeletedPod {
  readonly metadata: ObjectMeta;
  readonly deletedAt: string;
  readonly containers: readonly string[];
}

export interface DeletedLog {
  readonly pod: DeletedPod;
  readonly source: LogSource;
  readonly lines: AsyncIterable<LogLine[]>;
}

const requestsMax = 16;
/** A paused node never answers. */
const nodeTimeoutMs = 10_000;

/** Returns true if the deleted pod matches the scope's namespace and filters. */
export function wasInScope(metadata: ObjectMeta, scope: PodScope): boolean {
  const { namespace, labelSelector, fieldSelector, includes = () => true } = scope;
  if (namespace !== undefined && metadata.namespace !== namespace) return false;
  if (labelSelector !== undefined && !parseLabelSelector(labelSelector).matches(metadata.labels)) return false;
  const name = pinnedValue(fieldSelector ?? '', 'metadata.name');
  if (name !== undefined && metadata.name !== name) return false;
  return includes({ metadata } satisfies Pod);
}

/** Resolves with undefined if the node does not answer. */
async function deletedPodsOn(
  client: KubeClient,
  node: string,
  signal: AbortSignal,
): Promise<readonly DeletedPod[] | undefined> {
  const path = `/api/v1/nodes/${encodeURIComponent(node)}/proxy/deletedPods`;
  const { controller, unlink } = linkedAbort([signal, timeoutSignal(nodeTimeoutMs)]);
  try {
    return (await client.request<{ items?: DeletedPod[] }>('GET', path, undefined, controller.signal)).items ?? [];
  } catch (error) {
    if (isForbidden(error)) throw error;
    return isNotFound(error) ? [] : undefined; // other kubelets answer 404
  } finally {
    unlink();
  }
}

/** Returns the nodes to ask: only one if the scope selects pods by node name, otherwise all. */
async function nodeNames(client: KubeClient, { fieldSelector }: PodScope): Promise<string[]> {
  const only = pinnedValue(fieldSelector ?? '', 'spec.nodeName');
  if (only !== undefined) return [only];
  const { items } = await client.resource(nodes, { metadataOnly: true }).list();
  return items.flatMap(({ metadata }) => metadata?.name ?? []);
}

async function* logOf(
  client: KubeClient,
  source: LogSource,
  { tailLines, sinceSeconds }: LogRange,
  signal: AbortSignal,
): AsyncGenerator<LogLine[], void, void> {
  const query = new URLSearchParams({ timestamps: 'true' });
  if (tailLines !== undefined) query.set('tailLines', `${tailLines}`);
  if (sinceSeconds !== undefined) query.set('sinceSeconds', `${sinceSeconds}`);
  const [node, container] = [source.node, source.container].map(encodeURIComponent);
  const path = `/api/v1/nodes/${node}/proxy/deletedPods/${source.podUid}/${container}?${query.toString()}`;
  const chunks = await client.stream?.(path, signal);
  if (chunks !== undefined) yield* readLines(chunks, source);
}

/**
 * Returns the logs of the scope's pods that were deleted within the last hour. It needs permission for `nodes/proxy`.
 */
export async function deletedPodLogs(
  client: KubeClient,
  scope: PodScope,
  range: LogRange,
  signal: AbortSignal,
  { includes = () => true }: ContainerChoice = {},
  onProblem?: (message: string) => void,
): Promise<DeletedLog[]> {
  const names = await nodeNames(client, scope);
  const logs: DeletedLog[] = [];
  const down: string[] = [];
  const nodeByUid = new Map<string, string>();
  await pLimit(requestsMax).map(names, async (node) => {
    const pods = await deletedPodsOn(client, node, signal);
    if (pods === undefined) down.push(node);
    for (const pod of pods ?? []) {
      const { namespace = '', name = '', uid: podUid = '' } = pod.metadata;
      // in a replay, every node lists all deleted pods
      if (!wasInScope(pod.metadata, scope) || nodeByUid.getOrInsert(podUid, node) !== node) continue;
      for (const container of pod.containers.filter(includes)) {
        const source = { namespace, pod: name, podUid, container, containerId: '', node, isRunning: false };
        logs.push({ pod, source, lines: logOf(client, source, range, signal) });
      }
    }
  });
  const more = down.length > 1 ? ` and ${down.length - 1} more` : '';
  if (down.length > 0) onProblem?.(`cannot read the logs of deleted pods from the node ${down.sort()[0]}${more}`);
  return logs;
}
