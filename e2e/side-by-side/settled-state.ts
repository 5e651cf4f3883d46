/**
 * The user-visible state of a namespace once it has settled.
 * It omits generated names, times and addresses, which differ between clusters.
 */
import type { DaemonSet, Deployment, ReplicaSet, StatefulSet } from '../../api/types/apps-v1.ts';
import type { Job } from '../../api/types/batch-v1.ts';
import type { Pod, PodSpec } from '../../api/types/core-v1.ts';
import type { Condition, OwnerReference } from '../../api/types/meta-v1.ts';
import {
  daemonSets,
  deployments,
  endpointSlices,
  events,
  jobs,
  podDisruptionBudgets,
  pods,
  replicaSets,
  statefulSets,
} from '../../client/resources.ts';
import type { KubeClient, KubeObject, ResourceRef } from '../../client/types.ts';

export type State = Readonly<Record<string, unknown>>;

const nameOf = ({ metadata }: KubeObject): string => metadata?.name ?? '';
const ownerOf = ({ metadata }: KubeObject): OwnerReference | undefined =>
  metadata?.ownerReferences?.find(({ controller }) => controller);
const imagesOf = (spec: PodSpec | undefined): string => (spec?.containers ?? []).map(({ image }) => image).join();

type AnyCondition = Partial<Pick<Condition, 'type' | 'status' | 'reason'>>;
const conditionsOf = (conditions: readonly AnyCondition[] | undefined): string[] =>
  (conditions ?? []).map(({ type, status, reason }) => `${type}=${status} ${reason ?? ''}`.trim()).sort();

const numbersOf = (status: object | undefined): object =>
  Object.fromEntries(
    Object.entries(status ?? {}).filter(([key, value]) => typeof value === 'number' && key !== 'observedGeneration'),
  );

const isSeen = ({
  metadata,
  status,
}: {
  metadata?: { generation?: number };
  status?: { observedGeneration?: number };
}) => (status?.observedGeneration ?? 0) >= (metadata?.generation ?? 0);

const deploymentState = (deployment: Deployment, sets: readonly ReplicaSet[]): object => ({
  isSeen: isSeen(deployment),
  generation: deployment.metadata?.generation,
  revision: deployment.metadata?.annotations?.['deployment.kubernetes.io/revision'],
  ...numbersOf(deployment.status),
  conditions: conditionsOf(deployment.status?.conditions),
  replicaSets: sets
    .filter((set) => ownerOf(set)?.uid === deployment.metadata?.uid)
    .map((set) => {
      const annotations = Object.entries(set.metadata?.annotations ?? {}).filter(([key]) =>
        key.startsWith('deployment.'),
      );
      return {
        images: imagesOf(set.spec?.template?.spec),
        wanted: set.spec?.replicas,
        ...numbersOf(set.status),
        ...Object.fromEntries(annotations),
      };
    })
    .sort((a, b) => JSON.stringify(a).localeCompare(JSON.stringify(b))),
});

const statefulSetState = (set: StatefulSet): object => ({
  isSeen: isSeen(set),
  ...numbersOf(set.status),
  isAtOneRevision: set.status?.currentRevision === set.status?.updateRevision,
});

const daemonSetState = (set: DaemonSet): object => ({ isSeen: isSeen(set), ...numbersOf(set.status) });

const jobState = ({ status, spec }: Job): object => ({
  suspend: spec?.suspend ?? false,
  ...numbersOf(status),
  conditions: conditionsOf(status?.conditions),
});

/**
 * Counts pods by state; only StatefulSet pods are listed by name. It omits bare pods and pods of Jobs: whether a drain
 * has removed such a pod depends on its node, which the scheduler chooses at random.
 */
function podStates(all: readonly Pod[]): Record<string, number> {
  const counts: Record<string, number> = {};
  for (const pod of all) {
    const owner = ownerOf(pod);
    if (owner === undefined || owner.kind === 'Job') continue;
    const ownName = owner.kind === 'StatefulSet' ? ` ${nameOf(pod)}` : '';
    const group = pod.metadata?.labels?.['app'] ?? '';
    const isReady = pod.status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True') ?? false;
    const words = [
      `${owner.kind} ${group}${ownName}`,
      imagesOf(pod.spec),
      pod.status?.phase,
      isReady ? 'ready' : 'not ready',
      ...(pod.spec?.nodeName ? [] : ['without node']),
      ...(pod.metadata?.deletionTimestamp ? ['ending'] : []),
    ];
    const key = words.join(', ');
    counts[key] = (counts[key] ?? 0) + 1;
  }
  return counts;
}

const sortedObject = (entries: readonly (readonly [string, unknown])[]): State =>
  Object.fromEntries([...entries].sort(([a], [b]) => (a < b ? -1 : 1)));

/** Reads the state of the namespace. Two clusters that ran the same actions should return equal states. */
export async function settledState(client: KubeClient, namespace: string): Promise<State> {
  const all = async <T extends KubeObject>(ref: ResourceRef<T>): Promise<T[]> =>
    (await client.resource(ref).list({ namespace })).items;
  const [sets, podItems, told] = await Promise.all([all(replicaSets), all(pods), all(events)]);
  const of = <T extends KubeObject>(
    kind: string,
    items: readonly T[],
    state: (item: T) => object,
  ): [string, object][] => items.map((item) => [`${kind}/${nameOf(item)}`, state(item)]);
  const reasons = new Set(
    told
      .filter(({ involvedObject }) => !['Pod', 'ReplicaSet', 'Node'].includes(involvedObject.kind ?? ''))
      .filter(({ reason }) => reason !== 'NoPods') // whether a new PDB finds pods depends on timing
      .map(({ involvedObject: { kind, name }, type, reason }) => `${kind}/${name}: ${type} ${reason}`),
  );
  return sortedObject([
    ...of('deployment', await all(deployments), (item) => deploymentState(item, sets)),
    ...of('statefulset', await all(statefulSets), statefulSetState),
    ...of('daemonset', await all(daemonSets), daemonSetState),
    ...of('job', await all(jobs), jobState),
    ...of('budget', await all(podDisruptionBudgets), ({ status }) => ({
      ...numbersOf(status),
      conditions: conditionsOf(status?.conditions),
    })),
    ...of('endpoints of', await all(endpointSlices), ({ endpoints, ports }) => ({
      ready: (endpoints ?? []).filter(({ conditions }) => conditions?.ready).length,
      serving: (endpoints ?? []).filter(({ conditions }) => conditions?.serving).length,
      ports: (ports ?? []).map(({ name, port, protocol }) => `${name} ${port} ${protocol}`),
    })).map(([name, state]): [string, object] => [name.replace(/-\w+$/, ''), state]),
    ['pods', sortedObject(Object.entries(podStates(podItems)))],
    ['events', sortedObject([...reasons].map((reason) => [reason, 'told']))],
  ]);
}

/** Returns one line for each difference between two states: `deployment/web.readyReplicas: 3 and 2`. */
export function differences(ours: unknown, theirs: unknown, path = ''): string[] {
  const isObject = (value: unknown): value is Record<string, unknown> => typeof value === 'object' && value !== null;
  if (!isObject(ours) || !isObject(theirs)) {
    return Object.is(ours, theirs) ? [] : [`${path}: ${JSON.stringify(ours)} and ${JSON.stringify(theirs)}`];
  }
  const keys = new Set([...Object.keys(ours), ...Object.keys(theirs)]);
  return [...keys].flatMap((key) => differences(ours[key], theirs[key], path === '' ? key : `${path}.${key}`));
}
