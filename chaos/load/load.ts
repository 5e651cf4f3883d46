import { setMaxListeners } from 'node:events';
import { sleep } from '../../base/clock.ts';
import type { Random } from '../../base/random.ts';
import { pollUntil } from '../../base/time/poll-until.ts';
import type { StatusResponse } from '../../wire/proto/etcd-types.ts';
import type { ClusterUnderLoad } from '../cluster/chaos-cluster.ts';
import { Activity } from './activity.ts';
import { AuthLoadClient, enableAuth } from './auth-load.ts';
import { prefix } from './draw-request.ts';
import { EtcdLoadClient } from './etcd-load.ts';
import { collection, configMap, KubeRecorder, namespace, viewOf } from './kube-recorder.ts';
import { RestClient } from '../../client/rest-client.ts';
import { KubeWatcher } from './kube-watcher.ts';
import { ObjectWriter, type KubeLoadContext, incrementCounters, listObjects } from './kube-writers.ts';
import { Recorder } from './recorder.ts';
import { StoreClient } from '../cluster/store-client.ts';
import { TruthWatch } from './truth-watch.ts';
import { WatchLoadClient } from './watch-load.ts';

export interface LoadOptions {
  readonly cluster: ClusterUnderLoad;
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
const retryMs = 50;
const prepareTimeoutMs = 60_000;

/** All clients of a chaos run, and the recorders of their requests and responses. */
export class Load {
  readonly activity = new Activity();
  readonly recorder = new Recorder();
  readonly kube = new KubeRecorder(this.activity);
  readonly truth: TruthWatch;
  readonly auth: AuthLoadClient | undefined;
  readonly #options: LoadOptions;
  readonly #names = new Set<string>();
  readonly #running: Promise<void>[] = [];
  readonly #stopping = new AbortController();
  /** the watch clients. They keep running after the other clients stop, until they have seen the last write */
  readonly #watching: Promise<void>[] = [];
  #etcdWatchers: WatchLoadClient[] = [];
  #watchers: KubeWatcher[] = [];

  private constructor(options: LoadOptions, fromRevision: number) {
    this.#options = options;
    setMaxListeners(0, this.#stopping.signal);
    this.truth = new TruthWatch(options.cluster, fromRevision, () => this.recorder.now());
    this.#watching.push(this.truth.run());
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
    const context = { cluster, recorder: this.recorder, activity: this.activity, random };
    const stopping = this.#stopping.signal;
    for (let n = 1; n <= clients; n++) this.#running.push(new EtcdLoadClient(context, n, periodMs).run(stopping));
    if (this.auth !== undefined) this.#running.push(this.auth.run(stopping));
    this.#etcdWatchers = Array.from({ length: etcdWatchers }, (_, i) => new WatchLoadClient(context, clients + i + 1));
    this.#watching.push(...this.#etcdWatchers.map((watcher) => watcher.run()));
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
    this.#running.push(
      new ObjectWriter(context, 1).run(),
      new ObjectWriter(context, 2).run(),
      incrementCounters(context, counters),
      incrementCounters(context, counters),
      listObjects(context),
    );
    this.#watchers = ['watcher 1', 'watcher 2'].map((name) => new KubeWatcher(context, name, version));
    this.#watching.push(...this.#watchers.map((watcher) => watcher.run()));
  }

  /**
   * Stops the clients, makes a last write to each API, and reads the ConfigMaps once more. Stops the watchers once they
   * have seen the last write. Each API gets a minute for this. Returns a message for each step that failed.
   */
  async finish(): Promise<string[]> {
    this.#stopping.abort();
    await Promise.all(this.#running);
    const problems = [...(await this.#finishEtcd()), ...(await this.#finishKube())];
    await this.abandon();
    return problems;
  }

  /** Stops all clients and watchers at once, without the final checks. */
  async abandon(): Promise<void> {
    this.#stopping.abort();
    for (const watcher of [this.truth, ...this.#etcdWatchers, ...this.#watchers]) watcher.stop();
    await Promise.all([...this.#running, ...this.#watching]);
  }

  async #finishEtcd(): Promise<string[]> {
    const { cluster, random } = this.#options;
    const context = { cluster, recorder: this.recorder, activity: this.activity, random };
    const last = new EtcdLoadClient(context, 0, 0);
    const deadline = performance.now() + settleMs;
    const isOver = (): boolean => performance.now() > deadline;
    const put = { kind: 'put', key: `${prefix}end`, value: 'end' } as const;
    const isWritten = await pollUntil(() => last.once(put), settleMs, retryMs);
    last.close();
    if (!isWritten) return ['the final write to the etcd API did not succeed'];
    const end = this.recorder.operations.at(-1)!.outcome;
    const revision = end.status === 'ok' ? end.response.revision : 0;
    while (this.truth.lastRevision < revision && !isOver()) await sleep(20);
    const silent = await Promise.all(this.#etcdWatchers.map((watcher) => watcher.catchUp(revision, isOver)));
    const problems = silent.filter((problem) => problem !== undefined);
    if (this.truth.lastRevision >= revision) return problems;
    return [...problems, `the watch on all keys reached only revision ${this.truth.lastRevision} of ${revision}`];
  }

  async #finishKube(): Promise<string[]> {
    const rest = RestClient.of(this.#options.cluster.layout.kubeconfig);
    const deadline = performance.now() + settleMs;
    const isOver = (): boolean => performance.now() > deadline;
    const retry = (attempt: () => Promise<boolean>) => pollUntil(attempt, deadline - performance.now(), retryMs);
    const problems: string[] = [];
    for (const counter of counters) {
      const isRead = await retry(async () => {
        const answer = await this.kube.ask(rest, 'GET', `${collection}/${counter}`);
        if (answer?.status === 200) this.kube.counters[counter] = viewOf(answer.json).number;
        return answer?.status === 200;
      });
      if (!isRead) problems.push(`${counter} could not be read at the end`);
    }
    if (!(await retry(() => this.kube.list(rest, this.#names)))) problems.push('the final list did not succeed');
    const marker = { ...configMap('', 1), metadata: { generateName: 'end-' } };
    let marked = 0;
    const isMarked = await retry(async () => {
      const answer = await this.kube.ask(rest, 'POST', collection, marker);
      if (answer?.status === 201) marked = viewOf(answer.json).resourceVersion;
      return answer?.status === 201;
    });
    await rest.close();
    if (!isMarked) return [...problems, 'the final write to the Kubernetes API did not succeed'];
    while (this.#watchers.some((watcher) => watcher.version < marked) && !isOver()) await sleep(20);
    for (const watcher of this.#watchers) {
      if (watcher.version >= marked) continue;
      problems.push(`a watch of the Kubernetes API reached only version ${watcher.version} of ${marked}`);
    }
    return problems;
  }
}
