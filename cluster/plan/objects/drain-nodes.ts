import { mirrorAnnotation } from '../../../api/validation/pod-annotations.ts';
import pLimit from 'p-limit';
import type { Node, Pod } from '../../../api/types/core-v1.ts';
import { sleep, systemClock, type Clock } from '../../../base/clock.ts';
import { UserError, messageOf } from '../../../base/user-error.ts';
import { StoredTimes } from '../../../base/time/stored-times.ts';
import { ifFound, isRefusedWrite } from '../../../client/api-errors.ts';
import { nodes, pods } from '../../../client/resources.ts';
import { alarmBehind } from '../../../client/store-alarms.ts';
import { ApiError, controllerOf, keyOf, type KubeClient } from '../../../client/types.ts';
import type { ReportProgress } from '../../members/set-aside.ts';

/** Marks a node that a drain has cordoned. We later uncordon only marked nodes, not those that the user cordoned. */
const drainAnnotation = 'kuorum.dev/draining';

export const isDraining = ({ metadata }: Node): boolean => metadata?.annotations?.[drainAnnotation] !== undefined;

/** Returns the merge patch that cordons a node and marks it as draining, or that undoes both. */
export const cordonPatch = (isCordoned: boolean): object => ({
  metadata: { annotations: { [drainAnnotation]: isCordoned ? 'true' : null } },
  spec: { unschedulable: isCordoned || null },
});

export interface DrainOptions {
  readonly say?: ReportProgress;
  /** the drain fails if evictions are refused for this long without progress; default 2 minutes */
  readonly timeoutMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
  readonly clock?: Clock;
}

const pauseMs = 500;
const requestsMax = 20;
/** How long after a pod's grace period the drain waits for the kubelet to confirm that the pod has terminated. */
const confirmationMs = 30_000;
const namedPodsMax = 10;

/** As with `kubectl drain`, static pods and DaemonSet pods stay until the node stops. */
const mustLeave = (pod: Pod): boolean =>
  controllerOf(pod)?.kind !== 'DaemonSet' && pod.metadata?.annotations?.[mirrorAnnotation] === undefined;

async function setCordons(client: KubeClient, names: ReadonlySet<string>, isCordoned: boolean): Promise<void> {
  const { items } = await client.resource(nodes).list();
  const changed = items
    .filter((node) => (isCordoned ? node.spec?.unschedulable !== true : isDraining(node)))
    .map(keyOf)
    .filter((name) => names.has(name));
  // wait for all patches even if one fails, so that no cordon arrives after the caller has uncordoned the nodes
  const errors: unknown[] = [];
  await pLimit(requestsMax).map(changed, (name) =>
    ifFound(client.resource(nodes).patch(name, 'merge', cordonPatch(isCordoned))).catch((error: unknown) =>
      errors.push(error),
    ),
  );
  if (errors.length > 0) throw errors[0];
}

/** Evicts a pod. Resolves with the reason if the API server refuses, otherwise with undefined. */
async function evict(client: KubeClient, { metadata = {} }: Pod): Promise<string | undefined> {
  const { name = '', namespace, uid } = metadata;
  const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name, namespace } };
  try {
    const body = { ...eviction, deleteOptions: { preconditions: { uid } } };
    await ifFound(client.resource(pods).createSubresource(name, 'eviction', body, namespace));
    return undefined;
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    return error.status?.details?.causes?.[0]?.message ?? error.message;
  }
}

function refusalText(names: readonly string[], refused: ReadonlyMap<string, string>, timeoutMs: number): string {
  const lines = [...refused].slice(0, namedPodsMax).map(([pod, reason]) => `\n  ${pod}: ${reason}`);
  const more = refused.size > namedPodsMax ? `\n  and ${refused.size - namedPodsMax} more` : '';
  return (
    `${nodesText(names)} could not be drained, because no pod could be evicted for ${timeoutMs / 1000} s:${lines.join('')}${more}\n` +
    'Make room for these pods on other nodes, or change their disruption budgets (`kubectl get pdb -A`), ' +
    'and try again. To ignore the budgets, stop the node first with `kuorum stop NODE`'
  );
}

export const nodesText = (names: readonly string[]): string =>
  names.length > 4 ? `${names[0]} to ${names.at(-1)}` : names.join(', ');

async function evictAll(client: KubeClient, names: readonly string[], options: DrainOptions): Promise<void> {
  const { say, timeoutMs = 120_000, signal, clock = systemClock } = options;
  const drained = new Set(names);
  const told = new Set<string>();
  const correct = new StoredTimes(clock).of('drain');
  const isOverdue = ({
    metadata: { uid = '', deletionTimestamp = '', deletionGracePeriodSeconds = 0 } = {},
  }: Pod): boolean => {
    const graceMs = deletionGracePeriodSeconds * 1000;
    return clock.nowMs() > correct(uid, Date.parse(deletionTimestamp) - graceMs) + graceMs + confirmationMs;
  };
  // evict only the pods of the first list: replacements return to the node if they name it or tolerate the cordon
  let uids: Set<string | undefined> | undefined;
  let fewest = Infinity;
  let progressAtMs = 0;
  for (;;) {
    const { items } = await client.resource(pods).list({ omitManagedFields: true });
    uids ??= new Set(items.filter(({ spec }) => drained.has(spec?.nodeName ?? '')).map((pod) => pod.metadata?.uid));
    const left = items.filter((pod) => uids?.has(pod.metadata?.uid) && mustLeave(pod) && !isOverdue(pod));
    if (left.length === 0) return;
    const refused = new Map<string, string>();
    const staying = left.filter(({ metadata }) => metadata?.deletionTimestamp === undefined);
    await pLimit(requestsMax).map(staying, async (pod) => {
      const key = keyOf(pod);
      const reason = await evict(client, pod);
      if (reason === undefined) return say?.(`evicted ${key}${controllerOf(pod) ? '' : '; no controller replaces it'}`);
      refused.set(key, reason);
      if (!told.has(key)) say?.(`waiting to evict ${key}: ${reason}`);
      told.add(key);
    });
    if (refused.size < fewest) {
      fewest = refused.size;
      progressAtMs = clock.monotonicMs();
    }
    if (refused.size > 0 && clock.monotonicMs() - progressAtMs >= timeoutMs) {
      throw new UserError(refusalText(names, refused, timeoutMs));
    }
    await sleep(pauseMs, clock, signal);
  }
}

/**
 * Cordons the nodes, evicts their pods as their disruption budgets allow, and waits until the pods have terminated.
 * It needs only the API, so the nodes may be on any machine. If it fails, it uncordons the nodes.
 */
export async function drainNodes(
  client: KubeClient,
  names: readonly string[],
  options: DrainOptions = {},
): Promise<void> {
  try {
    await setCordons(client, new Set(names), true).catch((error: unknown) => {
      const alarm = alarmBehind(messageOf(error));
      if (alarm) throw new UserError(`cannot drain ${nodesText(names)}: ${alarm.text}. ${alarm.advice}`);
      if (!isRefusedWrite(error)) throw error;
      throw new UserError(
        `cannot cordon ${nodesText(names)} for the drain: ${error.message}. Change or delete that webhook or policy with kubectl, and try again`,
      );
    });
    await evictAll(client, names, options);
  } catch (error) {
    // if uncordoning fails too, the next `kuorum up` uncordons the nodes
    await setCordons(client, new Set(names), false).catch(() => {});
    throw error;
  }
}
