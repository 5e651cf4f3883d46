/** Random sequences of actions that users take. The same seed gives the same sequence. */
import type { Pod } from '../../api/types/core-v1.ts';
import { systemClock } from '../../base/clock.ts';
import type { Random } from '../../base/random.ts';
import {
  daemonSets,
  deployments,
  jobs,
  nodes,
  podDisruptionBudgets,
  pods,
  replicaSets,
  services,
  statefulSets,
} from '../../client/resources.ts';
import { ApiError, type KubeClient, type KubeObject, type ResourceRef } from '../../client/types.ts';

export interface Action {
  readonly text: string;
  run(client: KubeClient): Promise<unknown>;
}

export const namespace = 'play';
const deploymentNames = ['web', 'api'] as const;
const setNames = ['db', 'queue'] as const;
const images = ['app:1', 'app:2', 'app:3'];
/** on simulated nodes, pods with this annotation run but never become ready */
const unready = { 'kuorum.dev/simulate': 'ready=false' };

const template = (app: string, more: object = {}): object => ({
  metadata: { labels: { app } },
  spec: { terminationGracePeriodSeconds: 0, containers: [{ name: 'c', image: 'app:1', command: ['server'] }], ...more },
});
const selectorOf = (app: string): object => ({ matchLabels: { app } });

/** Creates the namespace and the objects that the actions change. */
export async function prepare(client: KubeClient): Promise<void> {
  await client.request('POST', '/api/v1/namespaces', { metadata: { name: namespace } });
  const make = (ref: ResourceRef, name: string, spec: object): Promise<KubeObject> =>
    client.resource(ref).create({ metadata: { name }, spec } as KubeObject, namespace);
  for (const app of deploymentNames) {
    const strategy = app === 'web' ? { rollingUpdate: { maxSurge: 1, maxUnavailable: 1 } } : undefined;
    await make(deployments, app, {
      replicas: 3,
      selector: selectorOf(app),
      template: template(app),
      ...(strategy && { strategy }),
    });
    await make(services, app, { selector: { app }, ports: [{ port: 80, name: 'http' }] });
  }
  for (const app of setNames) {
    const podManagementPolicy = app === 'db' ? 'OrderedReady' : 'Parallel';
    const spec = {
      replicas: 2,
      serviceName: app,
      selector: selectorOf(app),
      template: template(app),
      podManagementPolicy,
    };
    await make(statefulSets, app, spec);
  }
  await make(daemonSets, 'agent', { selector: selectorOf('agent'), template: template('agent') });
  await make(podDisruptionBudgets, 'web', { minAvailable: 1, selector: selectorOf('web') });
}

const merge = (ref: ResourceRef, name: string, body: object) => (client: KubeClient) =>
  client.resource(ref).patch(name, 'merge', body, namespace);
const strategic = (ref: ResourceRef, name: string, body: object) => (client: KubeClient) =>
  client.resource(ref).patch(name, 'strategic', body, namespace);

const imageOf = (image: string, annotations: object | null = null): object => ({
  spec: { template: { metadata: { annotations }, spec: { containers: [{ name: 'c', image }] } } },
});

/** Returns the pods sorted by name. Pod names differ between clusters, so actions select a pod by its index. */
async function podsOf(client: KubeClient, labelSelector: string): Promise<Pod[]> {
  const { items } = await client.resource(pods).list({ namespace, labelSelector });
  return items.sort((a, b) => ((a.metadata?.name ?? '') < (b.metadata?.name ?? '') ? -1 : 1));
}

/** Evicts the node's pods unless a disruption budget prevents it, like `kubectl drain` with a short timeout. */
async function drain(client: KubeClient, node: string): Promise<void> {
  await client.resource(nodes).patch(node, 'merge', { spec: { unschedulable: true } });
  const { items } = await client.resource(pods).list({ namespace, fieldSelector: `spec.nodeName=${node}` });
  for (const { metadata } of items) {
    if (metadata?.ownerReferences?.some(({ kind }) => kind === 'DaemonSet')) continue;
    const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name: metadata?.name, namespace } };
    await client
      .resource(pods)
      .createSubresource(metadata?.name ?? '', 'eviction', eviction, namespace)
      .catch((error: unknown) => {
        if (!(error instanceof ApiError) || ![404, 429].includes(error.code)) throw error;
      });
  }
}

const touchDaemons = (client: KubeClient): Promise<unknown> =>
  merge(daemonSets, 'agent', { metadata: { annotations: { touched: String(systemClock.nowMs()) } } })(client);

type Maker = (random: Random, nodeCount: number, step: number) => Action;
const pick = <T>(random: Random, from: readonly T[]): T => from[random.below(from.length)] as T;

/** One function for each kind of action. All are equally likely. */
const makers: readonly Maker[] = [
  (random) => {
    const name = pick(random, deploymentNames);
    const replicas = random.below(7);
    return { text: `scale deployment/${name} to ${replicas}`, run: merge(deployments, name, { spec: { replicas } }) };
  },
  (random) => {
    const name = pick(random, deploymentNames);
    const image = pick(random, images);
    return { text: `deployment/${name} gets ${image}`, run: strategic(deployments, name, imageOf(image)) };
  },
  (random) => {
    const name = pick(random, deploymentNames);
    const image = pick(random, images);
    const run = strategic(deployments, name, imageOf(image, unready));
    return { text: `deployment/${name} gets ${image}, which never becomes ready`, run };
  },
  (random) => {
    const name = pick(random, deploymentNames);
    const paused = random.below(3) === 0;
    const run = merge(deployments, name, { spec: { paused } });
    return { text: `${paused ? 'pause' : 'resume'} deployment/${name}`, run };
  },
  (random) => {
    const name = pick(random, deploymentNames);
    const run = async (client: KubeClient): Promise<void> => {
      const { items } = await client.resource(replicaSets).list({ namespace, labelSelector: `app=${name}` });
      const revisionOf = ({ metadata }: KubeObject): number =>
        Number(metadata?.annotations?.['deployment.kubernetes.io/revision'] ?? 0);
      const [, previous] = items.sort((a, b) => revisionOf(b) - revisionOf(a));
      if (previous === undefined) return;
      const { 'pod-template-hash': _, ...labels } = previous.spec?.template?.metadata?.labels ?? {};
      const old = { ...previous.spec?.template, metadata: { ...previous.spec?.template?.metadata, labels } };
      await client
        .resource(deployments)
        .patch(name, 'json', [{ op: 'replace', path: '/spec/template', value: old }], namespace);
    };
    return { text: `roll deployment/${name} back`, run };
  },
  (random) => {
    const name = pick(random, deploymentNames);
    const type = pick(random, ['Recreate', 'RollingUpdate']);
    const run = merge(deployments, name, { spec: { strategy: { type, rollingUpdate: null } } });
    return { text: `deployment/${name} updates by ${type}`, run };
  },
  (random) => {
    const name = pick(random, setNames);
    const replicas = random.below(5);
    return { text: `scale statefulset/${name} to ${replicas}`, run: merge(statefulSets, name, { spec: { replicas } }) };
  },
  (random) => {
    const name = pick(random, setNames);
    const image = pick(random, images);
    const partition = random.below(3);
    const body = {
      spec: { ...(imageOf(image) as { spec: object }).spec, updateStrategy: { rollingUpdate: { partition } } },
    };
    const text = `statefulset/${name} gets ${image} with partition ${partition}`;
    return { text, run: strategic(statefulSets, name, body) };
  },
  (random) => {
    const image = pick(random, images);
    return { text: `daemonset/agent gets ${image}`, run: strategic(daemonSets, 'agent', imageOf(image)) };
  },
  (random) => {
    const app = pick(random, [...deploymentNames, ...setNames, 'agent']);
    const index = random.below(3);
    const run = async (client: KubeClient): Promise<void> => {
      const name = (await podsOf(client, `app=${app}`))[index]?.metadata?.name;
      if (name !== undefined) await client.resource(pods).delete(name, namespace);
    };
    return { text: `delete pod ${index + 1} of ${app}`, run };
  },
  (random) => {
    const app = pick(random, deploymentNames);
    const index = random.below(2);
    const run = async (client: KubeClient): Promise<void> => {
      const name = (await podsOf(client, `app=${app}`))[index]?.metadata?.name;
      if (name !== undefined)
        await client.resource(pods).patch(name, 'merge', { metadata: { labels: { app: 'debug' } } }, namespace);
    };
    return { text: `relabel pod ${index + 1} of ${app}`, run };
  },
  (random, nodeCount) => {
    const node = `n${random.below(nodeCount)}`;
    return { text: `drain ${node}`, run: (client) => drain(client, node) };
  },
  (_, nodeCount) => ({
    text: 'uncordon and untaint all nodes',
    run: async (client) => {
      for (let i = 0; i < nodeCount; i++) {
        await client.resource(nodes).patch(`n${i}`, 'merge', { spec: { unschedulable: null, taints: null } });
      }
      await touchDaemons(client);
    },
  }),
  (random, nodeCount) => {
    const node = `n${random.below(nodeCount)}`;
    const effect = pick(random, ['NoSchedule', 'NoExecute']);
    const run = async (client: KubeClient): Promise<void> => {
      await client.resource(nodes).patch(node, 'merge', { spec: { taints: [{ key: 'maintenance', effect }] } });
      // Kubernetes recounts misscheduled pods only when the DaemonSet itself changes
      await touchDaemons(client);
    };
    return { text: `taint ${node} with ${effect}`, run };
  },
  (random) => {
    const spec = pick(random, [
      { minAvailable: 2, maxUnavailable: null },
      { minAvailable: '50%', maxUnavailable: null },
      { minAvailable: null, maxUnavailable: 1 },
    ]);
    return { text: `budget/web gets ${JSON.stringify(spec)}`, run: merge(podDisruptionBudgets, 'web', { spec }) };
  },
  (random, _, step) => {
    const completions = 1 + random.below(3);
    const fails = random.below(3) === 0;
    const ending = template(`job-${step}`, { restartPolicy: 'Never' }) as { spec: { containers: object[] } };
    ending.spec.containers = [{ name: 'c', image: 'app:1', command: ['sh', '-c', `sleep 1; exit ${fails ? 1 : 0}`] }];
    // run failing pods one at a time: with two, it would be a race whether the second exits or is deleted first
    const spec = { completions, parallelism: fails ? 1 : 2, backoffLimit: 0, template: ending };
    const run = (client: KubeClient): Promise<unknown> =>
      client.resource(jobs).create({ metadata: { name: `job-${step}` }, spec } as KubeObject, namespace);
    return { text: `job-${step} with ${completions} completions${fails ? ', which fails' : ''}`, run };
  },
  (random) => {
    const name = pick(random, deploymentNames);
    const propagationPolicy = pick(random, ['Foreground', 'Background'] as const);
    const run = async (client: KubeClient): Promise<void> => {
      const { items } = await client.resource(replicaSets).list({ namespace, labelSelector: `app=${name}` });
      const current = items.find(({ spec }) => (spec?.replicas ?? 0) > 0)?.metadata?.name;
      if (current !== undefined) await client.resource(replicaSets).delete(current, namespace, { propagationPolicy });
    };
    return { text: `delete a replica set of ${name} (${propagationPolicy})`, run };
  },
];

export function randomActions(random: Random, count: number, nodeCount: number): Action[] {
  return Array.from({ length: count }, (_, step) => pick(random, makers)(random, nodeCount, step));
}
