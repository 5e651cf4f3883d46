import { setMaxListeners } from 'node:events';
import { sleep } from '../../base/clock.ts';
import type { Random } from '../../base/random.ts';
import type { StatusResponse } from '../../wire/proto/etcd-types.ts';
import type { LoadedCluster } from '../cluster/chaos-cluster.ts';
import { Activity } from './activity.ts';
import { AuthLoadClient, enableAuth } from './auth-load.ts';
import { prefix } from './draw-request.ts';
import { EtcdLoadClient } from './etcd-load.ts';
import { collection, configMap, KubeRecorder, namespace, viewOf } from './kube-recorder.ts';
import { RestClient } from '../../client/rest-client.ts';
import { KubeWatcher } from './kube-watcher.ts';
import { CounterClient, Lister, ObjectWriter, type KubeLoadClient, type KubeLoadContext } from './kube-writers.ts';
import { Recorder } from './recorder.ts';
import { StoreClient } from '../cluster/store-client.ts';
import { TruthWatch } from './truth-watch.ts';
import { WatchLoadClient } from './watch-load.ts';

export interface LoadOptions {
  readonly cluster: LoadedCluster;
  readonly random: Random;
  /** the number of etcd API clients. The Kubernetes API always gets five clients and two watchers */
  readonly clients: number;
  /** the mean pause between two calls of one client */
  readonly periodMs: number;
  /** turns the store's authentication on, and adds a client that changes permissions */
  readonly auth: boolean;
}

const etcdWatchers = 3;
const counters = ['counter-1', 'counter-2'];
const settleMs = 60_000;
const prepareTimeoutMs = 60_000;

interface Running {
  readonly client: { stop(): void };
  readonly ended: Promise<void>;
}

const begin = (client: { run(): Promise<void>; stop(): void }): Running => ({ client, ended: client.run() });

async function end(running: readonly Running[]): Promise<void> {
  for (const { client } of running) client.stop();
  await Promise.all(running.map(({ ended }) => ended));
}

/** All clients of a chaos run, and the recorders of their requests and responses. */
export class Load {
  readonly activity = new Activity();
  readonly recorder = new Recorder();
  readonly kube = new KubeRecorder(this.activity);
  readonly truth: TruthWatch;
  readonly auth: AuthLoadClient | undefined;
  readonly #options: LoadOptions;
  readonly #names = new Set<string>();
  readonly #running: Running[] = [];
  readonly #stopping = new AbortController();
  /** the watch clients. They keep running after the other clients stop, until they have seen the last write */
  readonly #watching: Running[] = [];
  #etcdWatchers: WatchLoadClient[] = [];
  #watchers: KubeWatcher[] = [];

  private constructor(options: LoadOptions, fromRevision: number) {
    this.#options = options;
    setMaxListeners(0, this.#stopping.signal);
    this.truth = new TruthWatch(options.cluster, fromRevision, () => this.recorder.now());
    this.#watching.push(begin(this.truth));
    this.auth = options.auth ? new AuthLoadClient(options.cluster, options.random) : undefined;
  }

  static async start(options: LoadOptions): Promise<Load> {
    const { cluster } = options;
    if (options.auth) await enableAuth(cluster);
    const store = new StoreClient(cluster.layout, cluster.layout.replicas[0]!);
    const status = await store.call<StatusResponse>('Maintenance/Status', {}, 5000);
    store.close();
    const load = new Load(options, (status.header?.revision ?? 0) + 1);
    const version = await load.#prepareKube();
    load.activity.begin();
    load.#startEtcd();
    load.#startKube(version);
    return load;
  }

  #startEtcd(): void {
    const { cluster, random, clients, periodMs } = this.#options;
    const context = {
      cluster,
      recorder: this.recorder,
      activity: this.activity,
      random,
      stopping: this.#stopping.signal,
    };
    for (let n = 1; n <= clients; n++) this.#running.push(begin(new EtcdLoadClient(context, n, periodMs)));
    if (this.auth !== undefined) this.#running.push(begin(this.auth));
    this.#etcdWatchers = Array.from({ length: etcdWatchers }, (_, i) => new WatchLoadClient(context, clients + i + 1));
    this.#watching.push(...this.#etcdWatchers.map(begin));
  }

  /** Creates the namespace and the counters. Returns the resourceVersion at which watches begin. */
  async #prepareKube(): Promise<number> {
    const rest = RestClient.of(this.#options.cluster.layout.kubeconfig);
    const deadline = performance.now() + settleMs;
    const must = async (path: string, body: object): Promise<unknown> => {
      for (;;) {
        try {
          const { status, json } = await rest.request('POST', path, { body, timeoutMs: prepareTimeoutMs });
          if (status === 201 || status === 409) return json;
          throw new Error(`${path}: ${status} ${JSON.stringify(json)}`);
        } catch (error) {
          if (performance.now() > deadline) throw error;
          await sleep(500);
        }
      }
    };
    await must('/api/v1/namespaces', { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
    for (const counter of counters) await must(collection, configMap(counter, 0));
    const { json } = await rest.request('GET', collection, { timeoutMs: prepareTimeoutMs });
    await rest.close();
    return Number((json as { metadata?: { resourceVersion?: string } }).metadata?.resourceVersion ?? 0);
  }

  #startKube(version: number): void {
    const { cluster, random, periodMs } = this.#options;
    const { kubeconfig } = cluster.layout;
    const context: KubeLoadContext = {
      recorder: this.kube,
      kubeconfig,
      random,
      periodMs: 2 * periodMs,
      stopping: this.#stopping.signal,
      names: this.#names,
    };
    const clients: KubeLoadClient[] = [
      new ObjectWriter(context, 1),
      new ObjectWriter(context, 2),
      new CounterClient(context, counters),
      new CounterClient(context, counters),
      new Lister(context),
    ];
    this.#running.push(...clients.map(begin));
    this.#watchers = ['watcher 1', 'watcher 2'].map((name) => new KubeWatcher(context, name, version));
    this.#watching.push(...this.#watchers.map(begin));
  }

  /**
   * Stops the clients, makes a last write to each API, and reads the ConfigMaps once more. Stops the watchers once they
   * have seen the last write. Each API gets a minute for this. Returns a message for each step that failed.
   */
  async finish(): Promise<string[]> {
    this.#stopping.abort();
    await end(this.#running);
    const problems = [...(await this.#finishEtcd()), ...(await this.#finishKube())];
    await end(this.#watching);
    return problems;
  }

  /** Ends all clients at once, because the run was aborted. */
  async abandon(): Promise<void> {
    this.#stopping.abort();
    await end([...this.#running, ...this.#watching]);
  }

  async #finishEtcd(): Promise<string[]> {
    const { cluster, random } = this.#options;
    const context = { cluster, recorder: this.recorder, activity: this.activity, random };
    const last = new EtcdLoadClient(context, 0, 0);
    const deadline = performance.now() + settleMs;
    const isOver = (): boolean => performance.now() > deadline;
    const put = { kind: 'put', key: `${prefix}end`, value: 'end' } as const;
    const written = await KubeRecorder.until(async () => ((await last.once(put)) ? true : undefined), isOver);
    last.stop();
    await last.run();
    if (written !== true) return ['the final write to the etcd API did not succeed'];
    const end = this.recorder.operations.at(-1)!.outcome;
    const revision = end.status === 'ok' ? end.response.revision : 0;
    while (this.truth.lastRevision < revision && !isOver()) await sleep(20);
    const silent = await Promise.all(this.#etcdWatchers.map((watcher) => watcher.comeTo(revision, isOver)));
    const problems = silent.filter((problem) => problem !== undefined);
    if (this.truth.lastRevision >= revision) return problems;
    return [...problems, `the watch on all keys reached only revision ${this.truth.lastRevision} of ${revision}`];
  }

  async #finishKube(): Promise<string[]> {
    const rest = RestClient.of(this.#options.cluster.layout.kubeconfig);
    const deadline = performance.now() + settleMs;
    const isOver = (): boolean => performance.now() > deadline;
    const problems: string[] = [];
    for (const counter of counters) {
      const view = await KubeRecorder.until(async () => {
        const answer = await this.kube.ask(rest, 'GET', `${collection}/${counter}`);
        return answer?.status === 200 ? viewOf(answer.json) : undefined;
      }, isOver);
      if (view === undefined) problems.push(`${counter} could not be read at the end`);
      else this.kube.counters[counter] = view.number;
    }
    const listed = async (): Promise<true | undefined> =>
      (await this.kube.list(rest, this.#names)) ? true : undefined;
    if ((await KubeRecorder.until(listed, isOver)) === undefined) problems.push('the final list did not succeed');
    const marked = await KubeRecorder.until(async () => {
      const answer = await this.kube.ask(rest, 'POST', collection, {
        ...configMap('', 1),
        metadata: { generateName: 'end-' },
      });
      return answer?.status === 201 ? viewOf(answer.json).resourceVersion : undefined;
    }, isOver);
    await rest.close();
    if (marked === undefined) return [...problems, 'the final write to the Kubernetes API did not succeed'];
    while (this.#watchers.some((watcher) => watcher.version < marked) && !isOver()) await sleep(20);
    for (const watcher of this.#watchers) {
      if (watcher.version >= marked) continue;
      problems.push(`a watch of the Kubernetes API reached only version ${watcher.version} of ${marked}`);
    }
    return problems;
  }
}
