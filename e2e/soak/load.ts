/**
 * The workload of the soak test.
 * Each round creates objects with new names, uses them and deletes them, so the number of live objects stays small.
 */
import { http1Client, http2Client, perform, stages } from '../../apiserver/transport/testing/raw-calls.ts';
import { sleep } from '../../base/clock.ts';
import { loadKubeconfig } from '../../client/kubeconfig.ts';
import { eventually } from '../../testing/eventually.ts';
import type { LocalCluster } from '../../testing/local-cluster.ts';
import { RestClient } from '../../client/rest-client.ts';

const timeoutMs = 300_000;

const podTemplate = (version: string): object => ({
  metadata: { labels: { app: 'web' }, annotations: { version } },
  spec: {
    terminationGracePeriodSeconds: 1,
    volumes: [
      { name: 'settings', configMap: { name: 'web' } },
      { name: 'release', secret: { secretName: 'web' } },
      { name: 'scratch', emptyDir: { medium: 'Memory' } },
    ],
    containers: [
      {
        name: 'web',
        image: 'kuorum.dev/hello',
        readinessProbe: { httpGet: { port: 8080 }, periodSeconds: 2, timeoutSeconds: 10 },
        volumeMounts: ['settings', 'release', 'scratch'].map((name) => ({ name, mountPath: `/${name}` })),
      },
    ],
  },
});

export class Load {
  readonly #cluster: LocalCluster;
  readonly #rest: RestClient;

  constructor(cluster: LocalCluster) {
    this.#cluster = cluster;
    this.#rest = RestClient.of(cluster.kubeconfig, { connections: 8 });
  }

  /** Creates a namespace with an application, replaces its pods once, then deletes the namespace. */
  async application(round: number): Promise<void> {
    const name = `app-${round}`;
    const core = `/api/v1/namespaces/${name}`;
    const deployments = `/apis/apps/v1/namespaces/${name}/deployments`;
    const metadata = { name: 'web' };
    const selector = { app: 'web' };
    await this.#call('POST', '/api/v1/namespaces', { metadata: { name } });
    await this.#call('POST', `${core}/configmaps`, { metadata, data: { a: 'x'.repeat(8_000) } });
    await this.#call('POST', `${core}/secrets`, { metadata, stringData: { release: 'y'.repeat(30_000) } });
    await this.#call('POST', `${core}/services`, { metadata, spec: { selector, ports: [{ port: 8080 }] } });
    const spec = { replicas: 1, selector: { matchLabels: selector }, template: podTemplate('1') };
    await this.#call('POST', deployments, { metadata, spec });
    await this.#untilRolledOut(`${deployments}/web`);
    await this.#call('PATCH', `${deployments}/web`, { spec: { template: podTemplate('2') } });
    await this.#untilRolledOut(`${deployments}/web`);
    const { items } = (await this.#call('GET', `${core}/pods`)) as { items: { metadata: { name: string } }[] };
    // follows a log, then disconnects
    await this.#abandon(`${core}/pods/${items[0]?.metadata.name}/log?follow=true`, round);
    await this.#delete(core);
  }

  /** Creates a CRD in a new group, with objects and watches, then deletes it. */
  async definition(round: number): Promise<void> {
    const group = `g${round}.soak.test`;
    const definitions = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
    const schema = { openAPIV3Schema: { type: 'object', properties: { text: { type: 'string' } } } };
    const versions = [{ name: 'v1', served: true, storage: true, schema }];
    const spec = { group, scope: 'Namespaced', names: { kind: 'Book', plural: 'books' }, versions };
    const books = `/apis/${group}/v1/namespaces/default/books`;
    await this.#call('POST', definitions, { metadata: { name: `books.${group}` }, spec });
    for (let i = 0; i < 5; i++) {
      const book = { apiVersion: `${group}/v1`, kind: 'Book', metadata: { name: `b${i}` }, text: 'z'.repeat(2_000) };
      await this.#call('POST', books, book);
      await this.#abandon(`${books}?watch=1`, i);
    }
    await this.#call('GET', `/openapi/v3/apis/${group}/v1`);
    // gives the cluster's garbage collector time to start watching the new resource
    await sleep(10_000);
    await this.#delete(`${definitions}/books.${group}`);
  }

  /** Opens a watch on a new connection, then disconnects. */
  watch(round: number): Promise<void> {
    return this.#abandon(`/api/v1/${round % 3 === 0 ? 'pods' : 'configmaps'}?watch=1`, round);
  }

  close(): Promise<void> {
    return this.#rest.close();
  }

  async #abandon(path: string, round: number): Promise<void> {
    const { ca = '', cert, key } = loadKubeconfig(this.#cluster.kubeconfig);
    const client = (round % 2 === 0 ? http1Client : http2Client)(this.#cluster.port, { ca, cert, key });
    const leavesAfter = stages[round % stages.length];
    const call = { method: 'GET', path, body: Buffer.alloc(0), hasLength: true, readsSlowly: false, leavesAfter };
    // the request may fail, because the soak test also kills replicas
    await Promise.race([perform(client, call).catch(() => {}), sleep(5_000)]);
    client.close();
  }

  #untilRolledOut(path: string): Promise<void> {
    const isRolledOut = async (): Promise<boolean> => {
      await sleep(1_000);
      const { metadata, status } = (await this.#call('GET', path)) as Record<string, Record<string, number>>;
      const isCurrent = status?.['observedGeneration'] === metadata?.['generation'];
      return isCurrent && ['replicas', 'updatedReplicas', 'readyReplicas'].every((count) => status?.[count] === 1);
    };
    return eventually(`${path} is rolled out`, isRolledOut, timeoutMs);
  }

  async #delete(path: string): Promise<void> {
    await this.#call('DELETE', path);
    const isGone = async (): Promise<boolean> => {
      await sleep(1_000);
      return (await this.#rest.request('GET', path).catch(() => undefined))?.status === 404;
    };
    await eventually(`${path} is gone`, isGone, timeoutMs);
  }

  /** Sends a request, and retries because the test kills replicas. A failed attempt may still have taken effect. */
  async #call(method: string, path: string, body?: object): Promise<object> {
    const contentType = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json';
    const repeatedCode = { POST: 409, DELETE: 404 }[method];
    for (let attempt = 1; ; attempt++) {
      const { status, text, json } = await this.#rest
        .request(method, path, { ...(body && { body }), contentType })
        .catch((error: unknown) => ({ status: 503, text: String(error), json: {} }));
      if (status < 300 || (attempt > 1 && status === repeatedCode)) return json;
      if (attempt === 30) throw new Error(`${method} ${path}: ${status} ${text}`);
      await sleep(1_000);
    }
  }
}
