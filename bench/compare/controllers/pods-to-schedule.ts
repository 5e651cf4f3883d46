/** Creates nodes without kubelets, and pods for them, as work for a scheduler. */
import type { PodSpec } from '../../../api/types/core-v1.ts';
import { systemClock } from '../../../base/clock.ts';
import { pollUntil } from '../../../base/time/poll-until.ts';
import { RestClient } from '../../../client/rest-client.ts';
import { numbered, repeat } from '../../load/generate.ts';

const writers = 24;
const timeoutMs = 200_000;
const hostname = 'kubernetes.io/hostname';
const zone = 'topology.kubernetes.io/zone';
const labelSelector = { matchLabels: { app: 'a' } };

/** The scheduling constraints of each kind of test pod. */
export const podKinds: Readonly<Record<string, Partial<PodSpec>>> = {
  plain: {},
  spread: {
    topologySpreadConstraints: [{ maxSkew: 1, topologyKey: zone, whenUnsatisfiable: 'DoNotSchedule', labelSelector }],
  },
  anti: {
    affinity: {
      podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey: hostname, labelSelector }] },
    },
  },
};

const many = async (count: number, work: (i: number) => Promise<void>): Promise<void> =>
  void (await repeat(numbered(work), count, writers));

export class PodsToSchedule {
  readonly #api: RestClient;
  readonly #namespaces: string[] = [];

  constructor(kubeconfig: string) {
    this.#api = RestClient.of(kubeconfig, { connections: writers });
  }

  close(): Promise<void> {
    return this.#api.close();
  }

  async create(path: string, body: object): Promise<void> {
    const { status, text } = await this.#api.request('POST', path, { body });
    // accept 409, because a controller may already have created the service account
    if (status > 299 && status !== 409) throw new Error(`${path}: ${status} ${text}`);
  }

  createNodes(count: number): Promise<void> {
    return many(count, (i) => {
      const labels = { [hostname]: `n${i}`, [zone]: `z${i % 3}` };
      const capacity = { cpu: '32', memory: '64Gi', pods: '110' };
      return this.create('/api/v1/nodes', {
        metadata: { name: `n${i}`, labels },
        status: { capacity, allocatable: capacity, conditions: [{ type: 'Ready', status: 'True' }] },
      });
    });
  }

  /**
   * Gives each measurement the same conditions. It deletes all earlier pods, and waits until the scheduler binds a new
   * one, which shows that the scheduler has started and has seen the deletions.
   */
  async reset(spec: Partial<PodSpec>): Promise<void> {
    for (const namespace of this.#namespaces) {
      const path = `/api/v1/namespaces/${namespace}/pods?gracePeriodSeconds=0`;
      const { status, text } = await this.#api.request('DELETE', path);
      if (status > 299) throw new Error(`${path}: ${status} ${text}`);
    }
    await this.rateOf(`probe-${this.#namespaces.length}`, 1, spec);
  }

  /** Returns the rate in pods per second, measured from the creation of the first pod until the last one is bound. */
  async rateOf(namespace: string, count: number, spec: Partial<PodSpec>): Promise<number> {
    this.#namespaces.push(namespace);
    await this.create('/api/v1/namespaces', { metadata: { name: namespace } });
    await this.create(`/api/v1/namespaces/${namespace}/serviceaccounts`, { metadata: { name: 'default' } });
    const beginMs = systemClock.monotonicMs();
    const containers = [{ name: 'c', image: 'x', resources: { requests: { cpu: '100m', memory: '100Mi' } } }];
    await many(count, (i) =>
      this.create(`/api/v1/namespaces/${namespace}/pods`, {
        metadata: { name: `p${i}`, labels: { app: 'a' } },
        // tolerate all taints, because nothing here removes the not-ready taint of a new node
        spec: { containers, tolerations: [{ operator: 'Exists' }], ...spec },
      }),
    );
    const isDone = async (): Promise<boolean> => (await this.#waiting(namespace)) === 0;
    if (!(await pollUntil(isDone, beginMs + timeoutMs - systemClock.monotonicMs(), 50)))
      throw new Error(`${namespace}: some pods are still unscheduled`);
    return count / ((systemClock.monotonicMs() - beginMs) / 1000);
  }

  async #waiting(namespace: string): Promise<number> {
    const path = `/api/v1/namespaces/${namespace}/pods?fieldSelector=spec.nodeName%3D&limit=1`;
    const { text } = await this.#api.request('GET', path);
    const { items, metadata } = JSON.parse(text) as {
      items: unknown[];
      metadata: { remainingItemCount?: number };
    };
    return items.length + (metadata.remainingItemCount ?? 0);
  }
}
