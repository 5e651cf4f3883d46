import { isReady } from '../../api/meta/conditions.ts';
import type { DaemonSet, Deployment } from '../../api/types/apps-v1.ts';
import type { Pod, Service } from '../../api/types/core-v1.ts';
import { createKubeClient } from '../../client/kube-client.ts';
import { loadKubeconfig } from '../../client/kubeconfig.ts';
import { daemonSets, deployments, nodes, pods, services } from '../../client/resources.ts';
import type { KubeClient } from '../../client/types.ts';
import { until } from '../waits.ts';
import { holdConnections } from './hold-connections.ts';
import { RestClient } from '../../client/rest-client.ts';

const namespace = 'default';
const labels = { app: 'chaos-web' };
const metadata = { name: 'chaos-web', labels };
const replicas = 4;
/** How long pods stay on an unreachable node. */
const tolerationSeconds = 3;
const timeoutMs = 90_000;
const answerMs = 5000;
/** a connection counts as hanging once it has waited this long for a response */
const waitMsMax = 3000;

const deployment: Deployment = {
  metadata,
  spec: {
    replicas,
    selector: { matchLabels: labels },
    template: {
      metadata: { labels },
      spec: {
        terminationGracePeriodSeconds: 2,
        // this image is built into each node, so it needs no registry
        containers: [
          {
            name: 'web',
            image: 'kuorum.dev/hello',
            imagePullPolicy: 'IfNotPresent',
            readinessProbe: { httpGet: { path: '/', port: 8080 }, periodSeconds: 1, timeoutSeconds: 10 },
          },
        ],
        tolerations: ['not-ready', 'unreachable'].map((key) => ({
          key: `node.kubernetes.io/${key}`,
          operator: 'Exists',
          effect: 'NoExecute',
          tolerationSeconds,
        })),
        topologySpreadConstraints: [
          {
            maxSkew: 1,
            topologyKey: 'kubernetes.io/hostname',
            whenUnsatisfiable: 'ScheduleAnyway',
            labelSelector: { matchLabels: labels },
          },
        ],
      },
    },
  },
};
/** One client pod runs on each node, and keeps connections to the Service open. */
const clientLabels = { app: 'chaos-client' };
const clients: DaemonSet = {
  metadata: { name: 'chaos-client' },
  spec: {
    selector: { matchLabels: clientLabels },
    template: {
      metadata: { labels: clientLabels },
      spec: {
        terminationGracePeriodSeconds: 2,
        containers: [
          {
            name: 'client',
            image: 'kuorum.dev/hello',
            imagePullPolicy: 'IfNotPresent',
            // define __name, because the compiler may have inserted calls of this helper into holdConnections
            command: [
              'node',
              '-e',
              `const __name = (of) => of;\n(${holdConnections.toString()})(require, 'chaos-web');`,
            ],
          },
        ],
      },
    },
  },
};
const service: Service = { metadata, spec: { selector: labels, ports: [{ port: 80, targetPort: 8080 }] } };

/** Runs a web server in real containers, behind a Service. After a node fails, the Service must answer again. */
export class WebLoad {
  readonly #client: KubeClient;
  readonly #rest: RestClient;

  private constructor(kubeconfig: string) {
    this.#client = createKubeClient({ ...loadKubeconfig(kubeconfig), userAgent: 'kuorum-chaos' });
    this.#rest = RestClient.of(kubeconfig);
  }

  static async start(kubeconfig: string): Promise<WebLoad> {
    const web = new WebLoad(kubeconfig);
    await web.#client.resource(deployments).create(deployment, namespace);
    await web.#client.resource(services).create(service, namespace);
    await web.#client.resource(daemonSets).create(clients, namespace);
    const problem = await web.untilServes();
    if (problem === undefined) return web;
    await web.stop();
    throw new Error(problem);
  }

  async stop(): Promise<void> {
    await Promise.all([this.#client.close(), this.#rest.close()]);
  }

  /** Returns the pods that are not being deleted. */
  async pods(): Promise<Pod[]> {
    const { items } = await this.#client.resource(pods).list({ namespace, labelSelector: 'app=chaos-web' });
    return items.filter((pod) => pod.metadata?.deletionTimestamp === undefined);
  }

  async answers(): Promise<boolean> {
    const path = `/api/v1/namespaces/${namespace}/services/chaos-web:80/proxy/`;
    return this.#rest.request('GET', path, { timeoutMs: answerMs }).then(
      ({ status }) => status === 200,
      () => false,
    );
  }

  /**
   * Waits until all pods are ready, none runs on the node `without`, and the Service answers. After a timeout, resolves
   * with an error message.
   */
  async untilServes(without?: string): Promise<string | undefined> {
    const isServed = async (): Promise<boolean> => {
      const ready = (await this.pods()).filter((pod) => isReady(pod) && pod.spec?.nodeName !== without);
      return ready.length >= replicas && (await this.answers());
    };
    const where = without === undefined ? '' : ` without ${without}`;
    return this.#until(isServed, `the Deployment does not serve${where}`);
  }

  async untilNodeReady(name: string): Promise<string | undefined> {
    const isUp = async (): Promise<boolean> => isReady(await this.#client.resource(nodes).get(name));
    return this.#until(isUp, `${name} is not ready again`);
  }

  /** Waits until the pods that were deleted while their node was down are gone. */
  async untilNoneEnds(): Promise<string | undefined> {
    const isClean = async (): Promise<boolean> => {
      const { items } = await this.#client.resource(pods).list({ namespace, labelSelector: 'app=chaos-web' });
      return items.every(({ metadata: its }) => its?.deletionTimestamp === undefined);
    };
    return this.#until(isClean, 'deleted pods still exist');
  }

  /** Waits until each connection that the clients keep open gets responses, or has been closed and reopened. */
  async untilNoneHangs(): Promise<string | undefined> {
    const isServed = async (): Promise<boolean> => {
      const { items } = await this.#client.resource(pods).list({ namespace, labelSelector: 'app=chaos-client' });
      const waits = items.map(async ({ metadata: its }) => {
        const path = `/api/v1/namespaces/${namespace}/pods/${its?.name}:8080/proxy/`;
        return Number.parseFloat((await this.#rest.request('GET', path, { timeoutMs: answerMs })).text);
      });
      return items.length > 0 && (await Promise.all(waits)).every((waitMs) => waitMs < waitMsMax);
    };
    return this.#until(isServed, 'open connections to the Service still hang');
  }

  async #until(holds: () => Promise<boolean>, problem: string): Promise<string | undefined> {
    return (await until(holds, timeoutMs)) ? undefined : `${problem} after ${timeoutMs / 1000} s`;
  }
}
