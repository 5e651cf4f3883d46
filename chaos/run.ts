import { isReady } from '../api/meta/conditions.ts';
import { systemClock } from '../base/clock.ts';
import { nodes } from '../client/resources.ts';
import type { KubeClient } from '../client/types.ts';
import { adminClient } from '../cluster/cluster.ts';
import { environmentFor } from '../cluster/files.ts';
import type { ChaosCluster } from './cluster/chaos-cluster.ts';
import { Sampler } from './cluster/sampler.ts';
import type { FaultRecord } from './faults/fault-record.ts';
import { RestClient } from '../client/rest-client.ts';
import type { Check, Entry } from './report/run-result.ts';
import type { Scenario } from './scenario/scenario.ts';
import { until } from './waits.ts';

/** A load generator or an expectation in a chaos run. It runs concurrently with the faults, and checks their effect. */
export interface Part {
  afterFault?(record: FaultRecord): Promise<void>;
  /** called when all faults are healed, unless the run was interrupted */
  finish(faults: readonly FaultRecord[]): Promise<Check>;
  close?(): Promise<unknown>;
}

export interface RunEnvironment {
  /** the environment variables for the user's commands */
  readonly env: NodeJS.ProcessEnv;
  readonly progress: (line: string) => void;
  readonly onEntry: (entry: Entry) => void;
  /** is aborted if the user interrupts the run */
  readonly signal: AbortSignal;
}

const entriesMax = 100_000;
const lineCharactersMax = 2000;
const recoveryMs = 60_000;
const readyzMs = 2000;

/** The state that all parts of a run share: the cluster, the clock and the timeline. */
export class Run {
  readonly scenario: Scenario;
  readonly cluster: ChaosCluster;
  readonly client: KubeClient;
  readonly sampler: Sampler;
  readonly env: NodeJS.ProcessEnv;
  readonly progress: RunEnvironment['progress'];
  readonly signal: AbortSignal;
  readonly timeline: Entry[] = [];
  /** the monotonic time at which the load started; the run's clock counts from here */
  zeroMs = systemClock.monotonicMs();
  readonly #onEntry: RunEnvironment['onEntry'];

  constructor(scenario: Scenario, cluster: ChaosCluster, { env, progress, onEntry, signal }: RunEnvironment) {
    const { layout } = cluster;
    this.scenario = scenario;
    this.cluster = cluster;
    this.client = adminClient(layout, [layout.balancerUrl], 'kuorum-chaos');
    this.sampler = new Sampler(cluster, this.nowMs);
    this.env = { ...env, ...environmentFor(layout.kubeconfig) };
    this.progress = progress;
    this.signal = signal;
    this.#onEntry = onEntry;
  }

  readonly nowMs = (): number => systemClock.monotonicMs() - this.zeroMs;

  /** Adds a line to the timeline. */
  readonly tell = (source: Entry['source'], text: string): void => {
    const entry = { atMs: Math.round(this.nowMs()), source, text };
    // drop the oldest entries, because the latest matter most
    if (this.timeline.length >= entriesMax) this.timeline.splice(0, entriesMax / 2);
    this.timeline.push({ ...entry, text: text.slice(0, lineCharactersMax) });
    this.#onEntry(entry);
  };

  /** Sets the run's clock to `nowMs`. Call it when the set-up is over. */
  begin(nowMs: number): void {
    this.zeroMs = systemClock.monotonicMs() - nowMs;
    this.sampler.forgetPast();
  }

  /**
   * Waits until these replicas have a leader, and the Kubernetes API and these nodes are ready. Resolves with false
   * after a minute.
   */
  async untilServing(names = this.cluster.names, nodeNames: readonly string[] = []): Promise<boolean> {
    const sinceMs = this.nowMs();
    const rest = RestClient.of(this.cluster.layout.kubeconfig);
    const isServing = async (): Promise<boolean> =>
      names.every((name) => this.sampler.serves(name, sinceMs)) &&
      (await rest.request('GET', '/readyz', { timeoutMs: readyzMs })).status === 200 &&
      (await Promise.all(nodeNames.map((name) => this.client.resource(nodes).get(name)))).every((node) =>
        isReady(node),
      );
    const isBack = await until(isServing, recoveryMs);
    await rest.close();
    return isBack;
  }
}
