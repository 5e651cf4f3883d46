/** Creates workloads on simulated nodes, and waits until the controllers and the scheduler have handled them. */
import pLimit from 'p-limit';
import { isReady } from '../../../api/meta/conditions.ts';
import type { Deployment } from '../../../api/types/apps-v1.ts';
import type { Node, Pod, PodSpec } from '../../../api/types/core-v1.ts';
import { systemClock } from '../../../base/clock.ts';
import { silentLog } from '../../../base/log.ts';
import { pollUntil } from '../../../base/time/poll-until.ts';
import { ifFound } from '../../../client/api-errors.ts';
import { InformerFactory } from '../../../client/informer.ts';
import { configMaps, deployments, namespaces, nodes, pods, serviceAccounts } from '../../../client/resources.ts';
import type { KubeClient } from '../../../client/types.ts';
import { startFleet, type Fleet } from '../../../node/fleet/fleet.ts';

const pollMs = 50;
const timeoutMs = 30 * 60_000;
const writers = 24;
const leaseMs = 5_000;
const lostNode = 'node-0';
/**
 * The node selector of the pods that will lose their node. At first only the node that will fail has this label, so the
 * pods land there. Later all nodes get it, so the pods can move.
 */
const openNode = { 'bench/open': 'true' };

export interface Sizes {
  readonly nodes: number;
  readonly pods: number;
  /** the number of objects in the namespace that will be deleted */
  readonly objects: number;
  /** the number of pods on the node that will fail */
  readonly lost: number;
}

/** With these tolerations, the pods of an unreachable node are deleted at once. */
const tolerations = ['not-ready', 'unreachable'].map((key) => ({
  key: `node.kubernetes.io/${key}`,
  operator: 'Exists',
  effect: 'NoExecute',
  tolerationSeconds: 0,
}));

const template = (app: string, spec: Partial<PodSpec> = {}) => ({
  metadata: { labels: { app } },
  spec: { containers: [{ name: 'c', image: 'nginx:1' }], terminationGracePeriodSeconds: 1, ...spec },
});

/** Returns the seconds until `isDone` holds. */
async function secondsUntil(what: string, isDone: () => boolean | Promise<boolean>): Promise<number> {
  const beginMs = systemClock.monotonicMs();
  if (!(await pollUntil(isDone, timeoutMs, pollMs)))
    throw new Error(`timed out after ${timeoutMs} ms waiting for: ${what}`);
  return (systemClock.monotonicMs() - beginMs) / 1000;
}

export class ControllerWork {
  readonly #client: KubeClient;
  readonly #sizes: Sizes;
  readonly #halted = new Set<string>();
  #fleet: Fleet | undefined;

  constructor(client: KubeClient, sizes: Sizes) {
    this.#client = client;
    this.#sizes = sizes;
  }

  async startNodes(dataDir: string): Promise<void> {
    const places = Array.from({ length: this.#sizes.nodes }, (_, i) => ({
      name: `node-${i}`,
      podCidr: `10.${100 + Math.floor(i / 256)}.${i % 256}.0/24`,
    }));
    const halted = (): ReadonlySet<string> => new Set(this.#halted);
    const options = { client: this.#client, nodes: places, hostIps: ['127.0.0.1'], dataDir, leaseMs, halted };
    this.#fleet = await startFleet({ ...options, log: silentLog });
    await secondsUntil('all nodes are registered', async () => {
      const { items } = await this.#client.resource(nodes).list();
      return items.length === places.length;
    });
  }

  async stop(): Promise<void> {
    await this.#fleet?.stop();
  }

  /** Waits until the controllers are running, and fills the namespace that will be deleted. */
  async prepare(namespace: string): Promise<void> {
    for (const name of [namespace, `${namespace}-full`]) {
      await this.#client.resource(namespaces).create({ metadata: { name } });
      const accounts = this.#client.resource(serviceAccounts);
      await secondsUntil(
        'the controllers work',
        async () => (await accounts.list({ namespace: name })).items.length > 0,
      );
    }
    await pLimit(writers).map(
      Array.from({ length: this.#sizes.objects }, (_, i) => `c${i}`),
      (name) => this.#client.resource(configMaps).create({ metadata: { name } }, `${namespace}-full`),
    );
    await this.#deploy(namespace, 'web', 0);
    const names = Array.from({ length: this.#sizes.nodes }, (_, i) => `node-${i}`);
    await pLimit(writers).map(names, (name) =>
      this.#label(name, name === lostNode ? openNode : { 'bench/open': null }),
    );
    await this.#deploy(namespace, 'lost', this.#sizes.lost, { tolerations, nodeSelector: openNode });
    await this.#untilAvailable(namespace, 'lost', this.#sizes.lost);
    await pLimit(writers).map(names, (name) => this.#label(name, openNode));
  }

  async cleanUp(namespace: string): Promise<void> {
    this.#halted.clear();
    this.#fleet?.look();
    await this.#deleteNamespace(namespace);
  }

  /** The benchmark's scenarios, by name; each returns the seconds that the controllers took. */
  parts(namespace: string): Record<string, () => Promise<number>> {
    const count = this.#sizes.pods;
    const resource = this.#client.resource<Deployment>(deployments);
    return {
      [`0 to ${count} pods`]: async () => {
        await resource.patch('web', 'merge', { spec: { replicas: count } }, namespace);
        return this.#untilAvailable(namespace, 'web', count);
      },
      'rolling update': async () => {
        const containers = [{ name: 'c', image: 'nginx:2' }];
        await resource.patch('web', 'strategic', { spec: { template: { spec: { containers } } } }, namespace);
        return this.#untilAvailable(namespace, 'web', count);
      },
      [`namespace with ${this.#sizes.objects} objects`]: () => this.#deleteNamespace(`${namespace}-full`),
      [`node with ${this.#sizes.lost} pods`]: () => this.#loseNode(namespace),
    };
  }

  async #deploy(namespace: string, app: string, replicas: number, spec?: Partial<PodSpec>): Promise<void> {
    const selector = { matchLabels: { app } };
    const deployment = { metadata: { name: app }, spec: { replicas, selector, template: template(app, spec) } };
    await this.#client.resource(deployments).create(deployment, namespace);
  }

  #label(name: string, labels: Record<string, string | null>): Promise<Node> {
    return this.#client.resource<Node>(nodes).patch(name, 'merge', { metadata: { labels } });
  }

  #untilAvailable(namespace: string, name: string, replicas: number): Promise<number> {
    return secondsUntil(`${replicas} pods of ${name}`, async () => {
      const { metadata, status } = await this.#client.resource<Deployment>(deployments).get(name, namespace);
      const counts = [status?.replicas, status?.updatedReplicas, status?.availableReplicas];
      return status?.observedGeneration === metadata?.generation && counts.every((each) => (each ?? 0) === replicas);
    });
  }

  async #deleteNamespace(name: string): Promise<number> {
    const resource = this.#client.resource(namespaces);
    await resource.delete(name);
    return secondsUntil(`${name} is gone`, async () => (await ifFound(resource.get(name))) === undefined);
  }

  /** Halts a node, and returns the seconds from when it is marked as not ready until its pods run on other nodes. */
  async #loseNode(namespace: string): Promise<number> {
    const informers = new InformerFactory(this.#client);
    const { lister } = informers.informer<Pod>(pods, { namespace, labelSelector: 'app=lost' });
    const isReplacement = ({ metadata, spec, status }: Pod): boolean =>
      !metadata?.deletionTimestamp && spec?.nodeName !== lostNode && status?.phase === 'Running';
    informers.start();
    try {
      await informers.synced();
      this.#halted.add(lostNode);
      this.#fleet?.look();
      await secondsUntil('the node is lost', async () => !isReady(await this.#client.resource(nodes).get(lostNode)));
      return await secondsUntil(
        'its pods run elsewhere',
        () => lister.list().filter(isReplacement).length >= this.#sizes.lost,
      );
    } finally {
      await informers.stop();
    }
  }
}
