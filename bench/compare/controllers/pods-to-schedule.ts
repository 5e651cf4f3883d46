/** Creates nodes without kubelets, and pods for them, as work for a scheduler. */
import type { PodSpec } from '../../../api/types/core-v1.ts';
import { sleep, systemClock } from '../../../base/clock.ts';
import type { ApiAnswer } from '../api/api-connection.ts';

const writers = 24;
const timeoutMs = 200_000;
const hostname = 'kubernetes.io/hostname';
const zone = 'topology.kubernetes.io/zone';
const labelSelector = { matchLabels: { app: 'a' } };
const secondsMs = 1000;

/** The pods' requirements by a short name. */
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

export interface ApiRequests {
  request(method: string, path: string, body?: string): Promise<ApiAnswer>;
}

async function many(count: number, work: (i: number) => Promise<void>): Promise<void> {
  let next = 0;
  const run = async (): Promise<void> => {
    while (next < count) await work(next++);
  };
  await Promise.all(Array.from({ length: writers }, run));
}

export class PodsToSchedule {
  readonly #api: ApiRequests;

  constructor(api: ApiRequests) {
    this.#api = api;
  }

  async create(path: string, object: object): Promise<void> {
    const { status, body } = await this.#api.request('POST', path, JSON.stringify(object));
    // the first try of a repeated request may have succeeded, and controllers create accounts, too
    if (status > 299 && status !== 409) throw new Error(`${path}: ${status} ${body.toString()}`);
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

  /** Returns the pods per second from the creation of the first until the last is bound. */
  async rateOf(namespace: string, count: number, spec: Partial<PodSpec>): Promise<number> {
    await this.create('/api/v1/namespaces', { metadata: { name: namespace } });
    await this.create(`/api/v1/namespaces/${namespace}/serviceaccounts`, { metadata: { name: 'default' } });
    const beginMs = systemClock.monotonicMs();
    const containers = [{ name: 'c', image: 'x', resources: { requests: { cpu: '100m', memory: '100Mi' } } }];
    await many(count, (i) =>
      this.create(`/api/v1/namespaces/${namespace}/pods`, {
        metadata: { name: `p${i}`, labels: { app: 'a' } },
        // no controller removes the taint of a new node
        spec: { containers, tolerations: [{ operator: 'Exists' }], ...spec },
      }),
    );
    for (; (await this.#waiting(namespace)) > 0; await sleep(50)) {
      if (systemClock.monotonicMs() - beginMs > timeoutMs) throw new Error(`${namespace}: pods still wait`);
    }
    return count / ((systemClock.monotonicMs() - beginMs) / secondsMs);
  }

  async #waiting(namespace: string): Promise<number> {
    const path = `/api/v1/namespaces/${namespace}/pods?fieldSelector=spec.nodeName%3D&limit=1`;
    const { body } = await this.#api.request('GET', path);
    const { items, metadata } = JSON.parse(body.toString()) as {
      items: unknown[];
      metadata: { remainingItemCount?: number };
    };
    return items.length + (metadata.remainingItemCount ?? 0);
  }
}
