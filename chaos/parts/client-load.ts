import { seededRandom } from '../../base/random.ts';
import type { History } from '../../check/history.ts';
import type { Violation } from '../../check/index.ts';
import { checkRun } from '../judge/check-run.ts';
import { checkMemberHistories, memberStates } from '../judge/member-histories.ts';
import { checkNodeRules } from '../judge/node-rules.ts';
import type { FaultRecord } from '../faults/fault-record.ts';
import { violation } from '../judge/violation.ts';
import { availabilityOf, outagesByFault, throughputOf, tooLong } from '../report/availability.ts';
import { checkOf, type Check, type ClientFigures } from '../report/run-result.ts';
import type { Part, Run } from '../run.ts';
import { secondsText } from '../waits.ts';
import { Load, type LoadOptions } from '../load/load.ts';
import type { WebLoad } from '../load/web-load.ts';

export type ClientOptions = Pick<LoadOptions, 'clients' | 'periodMs' | 'auth'>;

const errorsMax = 20;

/** Generates load with the built-in clients, and checks that the responses they got meet the cluster's guarantees. */
export class ClientLoad implements Part {
  readonly load: Load;
  /** `figures` and `history` are set by `finish` */
  figures: ClientFigures | undefined;
  history: History | undefined;
  readonly #run: Run;
  readonly #web: WebLoad | undefined;
  readonly #periodMs: number;
  readonly #found: Violation[] = [];

  private constructor(run: Run, load: Load, web: WebLoad | undefined, periodMs: number) {
    const { cluster, sampler, signal } = run;
    this.load = load;
    this.#run = run;
    this.#web = web;
    this.#periodMs = periodMs;
    sampler.onEnd = (name) => {
      if (signal.aborted || cluster.isExpectedDown(name)) return;
      this.#add('Process', [`${name} exited unexpectedly at ${secondsText(run.nowMs())}: ${cluster.logTail(name)}`]);
      cluster.start(name);
    };
  }

  static async start(run: Run, options: ClientOptions, seed: number, web: WebLoad | undefined): Promise<ClientLoad> {
    const load = await Load.start({ ...options, cluster: run.cluster, random: seededRandom(seed + 1) });
    return new ClientLoad(run, load, web, options.periodMs);
  }

  async finish(faults: readonly FaultRecord[]): Promise<Check> {
    const { cluster, progress, nowMs } = this.#run;
    const { load } = this;
    if (this.#web !== undefined) this.#add('Rules', await checkNodeRules(this.#run, this.#web));
    const endMs = nowMs();
    progress('faults are over; waiting until all replicas agree');
    this.#add('Live', await load.finish());
    const { states, problems } = await memberStates(cluster);
    this.#add('Converged', problems);
    if (load.auth) this.#add('Auth', [...load.auth.problems, ...(await load.auth.compareMembers())]);
    const compacted = Math.max(0, ...states.map((state) => state.compactRevision));
    this.#found.push(...(await checkMemberHistories(cluster, load.truth.records, compacted)));
    progress('checking the histories');
    const { violations, checked, history } = checkRun(load, states);
    this.#found.push(...violations);
    const measured = this.#measure(faults, endMs);
    const ofFaults = faults.flatMap(({ problem, fault }) => (problem ? [`${fault}: ${problem}`] : []));
    this.figures = {
      ...measured,
      checked,
      violations: [...this.#found, ...ofFaults.map((text) => violation('Fault', text))],
    };
    this.history = history;
    const lines = this.#found.map(({ checker, text }) => `${checker}: ${text.split('\n')[0]}`);
    return checkOf('the cluster keeps its guarantees', lines);
  }

  async close(): Promise<void> {
    await Promise.all([this.load.abandon(), this.#web?.stop()]);
  }

  #add(checker: string, texts: readonly string[]): void {
    this.#found.push(...texts.map((text) => violation(checker, text)));
  }

  #measure(faults: readonly FaultRecord[], endMs: number): Omit<ClientFigures, 'checked' | 'violations'> {
    const { sampler, scenario } = this.#run;
    const { done, errors } = this.load.activity;
    const chosenMs = scenario.faults.reduce((sum, { durationMs }) => sum + (durationMs?.[1] ?? 0), 0);
    const figuresOf = (api: keyof typeof done, name: string) => {
      const fromMs = faults[0]?.fromMs ?? done[api].find(({ ok, write }) => ok && write)?.endMs;
      const availability = availabilityOf(done[api], endMs, fromMs);
      this.#add('Available', tooLong(name, availability, chosenMs + 4 * this.#periodMs));
      return { ...availability, ...throughputOf(done[api], endMs) };
    };
    const leaders = [...sampler.spans].flatMap(([name, spans]) =>
      spans.filter(({ role }) => role === 'leader').map(({ term }) => `${name}/${term}`),
    );
    return {
      durationMs: Math.round(endMs),
      faultSummary: outagesByFault(faults, done.etcd, endMs),
      etcd: figuresOf('etcd', 'etcd'),
      kubernetes: figuresOf('kubernetes', 'Kubernetes'),
      spans: structuredClone(Object.fromEntries([...sampler.spans].sort(([a], [b]) => (a < b ? -1 : 1)))),
      leaderChanges: Math.max(0, new Set(leaders).size - 1),
      errors: [...errors].sort(([, a], [, b]) => b - a).slice(0, errorsMax),
    };
  }
}
