import t from 'tap';
import { isPodActive, isPodFinished } from '../../../api/pods/pod-phase.ts';
import type { Job, JobSpec, JobStatus } from '../../../api/types/batch-v1.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import { seededRandom, type Random } from '../../../base/random.ts';
import { accountFor, countReleased, finishedStatus } from './accounting.ts';
import { noBackoff, type Backoff } from './backoff.ts';
import { jobPod } from './job-pod.ts';
import { countsOf, isComplete, planPods, verdictOf, type Verdict } from './plan.ts';
import { indexOf, isJobFinished, isTracked, observeJob, trackingFinalizer, waitsForFailure } from './view.ts';

const completed: Verdict = { outcome: 'Complete', reason: 'CompletionsReached', message: '' };
const uidOf = ({ metadata }: Pod): string => metadata?.uid ?? '';
const timeOf = (ms: number): string => new Date(ms).toISOString();

/** Thrown to simulate a crash of the controller just before a write. */
class ControllerCrash extends Error {}

/** A Job whose pods randomly finish or get deleted by other clients. Its controller may die between any two writes. */
class Simulation {
  readonly log: string[] = [];
  readonly #random: Random;
  #job: Job;
  #pods: Pod[] = [];
  #made = 0;
  #nowMs = 1e12;
  #writesLeft = Infinity;
  #backoff: Backoff = noBackoff;
  /** the number of running pods right after the controller last created pods */
  #sideBySide = 0;
  /** the successes that the Job should count: pod indexes for an Indexed Job, otherwise pod uids */
  readonly #succeeded = new Set<string | number>();

  constructor(random: Random) {
    this.#random = random;
    const isIndexed = random.below(2) === 0;
    const spec: JobSpec = {
      completions: 1 + random.below(6),
      parallelism: 1 + random.below(4),
      completionMode: isIndexed ? 'Indexed' : 'NonIndexed',
      backoffLimit: 1000,
      podReplacementPolicy: random.below(2) === 0 ? 'Failed' : 'TerminatingOrFailed',
      ...(isIndexed && random.below(2) === 0 ? { backoffLimitPerIndex: 1000 } : {}),
      template: { spec: { containers: [] } },
    };
    this.#job = { metadata: { name: 'j', uid: 'j' }, spec };
    this.log.push(JSON.stringify(spec));
  }

  change(): void {
    const change =
      this.#random.below(3) === 0 ? { suspend: true } : { suspend: false, parallelism: 1 + this.#random.below(4) };
    this.#job = { ...this.#job, spec: { template: {}, ...this.#job.spec, ...change } };
    this.log.push(JSON.stringify(change));
  }

  resume(): void {
    this.#job = { ...this.#job, spec: { template: {}, ...this.#job.spec, suspend: false } };
  }

  #write(): void {
    if (this.#writesLeft-- <= 0) throw new ControllerCrash();
  }

  /** Runs one sync and aborts it after `writes` writes. Returns the violated guarantee, if any. */
  sync(writes = Infinity): string | undefined {
    this.#writesLeft = writes;
    try {
      if (!isJobFinished(this.#job)) this.#carryOut();
    } catch (error) {
      if (!(error instanceof ControllerCrash)) throw error;
      this.log.push('the controller dies');
      this.#backoff = noBackoff;
    }
    return this.#fault();
  }

  #carryOut(): void {
    const facts = { pods: this.#pods, released: new Set<string>(), backoff: this.#backoff, nowMs: this.#nowMs };
    const view = observeJob({ job: this.#job, ...facts });
    let verdict = verdictOf(view);
    let counts = countsOf(view);
    const plan = verdict ? ({ action: 'delete', pods: view.active } as const) : planPods(view);
    if (plan.action === 'create') {
      for (const pod of plan.pods) this.#create(jobPod(this.#job, pod));
      this.#sideBySide = this.#pods.filter(
        (pod) => isPodActive(pod) || (waitsForFailure(this.#job) && !isPodFinished(pod)),
      ).length;
      counts = { ...counts, active: counts.active + plan.pods.length };
    } else if (plan.action === 'delete') {
      for (const pod of plan.pods) this.#delete(pod, !verdict);
      counts = {
        ...counts,
        active: counts.active - plan.pods.length,
        terminating: counts.terminating + plan.pods.length,
      };
    }
    if (!verdict && isComplete(view, counts.active)) verdict = completed;
    const accounted = accountFor(view, verdict, counts, this.#job.status ?? {}, timeOf(this.#nowMs));
    this.#report(accounted.status);
    this.#backoff = view.backoff;
    for (const pod of accounted.release) this.#release(pod);
    const counted = countReleased(accounted.status, new Set(this.#pods.filter((pod) => isTracked(pod)).map(uidOf)));
    const finished = verdict && !accounted.isPartial && finishedStatus(counted, verdict, timeOf(this.#nowMs));
    this.#report(finished || counted);
  }

  #report(status: JobStatus): void {
    this.#write();
    this.#job = { ...this.#job, status };
  }

  #change(pod: Pod, metadata: Pod['metadata'], status = pod.status): void {
    this.#pods = this.#pods
      .map((each) =>
        uidOf(each) === uidOf(pod) ? { ...each, metadata: { ...each.metadata, ...metadata }, status } : each,
      )
      .filter((each) => !each.metadata?.deletionTimestamp || !isPodFinished(each) || isTracked(each));
  }

  #create(pod: Pod): void {
    this.#write();
    const uid = `p${this.#made++}`;
    const metadata = { ...pod.metadata, name: uid, uid, creationTimestamp: timeOf(this.#nowMs) };
    this.#pods.push({ ...pod, metadata, status: { phase: 'Running' } });
    this.log.push(`create ${uid} ${indexOf(this.#job, pod) ?? ''}`);
  }

  #release(pod: Pod): void {
    this.#write();
    this.#change(pod, { finalizers: (pod.metadata?.finalizers ?? []).filter((name) => name !== trackingFinalizer) });
  }

  #delete(pod: Pod, isSurplus: boolean): void {
    if (isSurplus) this.#release(pod);
    this.#write();
    this.#change(pod, { deletionTimestamp: timeOf(this.#nowMs) });
    this.log.push(`delete ${uidOf(pod)}`);
  }

  /** Advances the time. Pods finish and, with `mayFail`, some fail or are deleted by other clients. */
  live(mayFail: boolean): void {
    this.#nowMs += mayFail ? this.#random.below(60_000) : 3_600_000;
    for (const pod of this.#pods) {
      if (isPodFinished(pod) || (mayFail && this.#random.below(3) > 0)) continue;
      const fate = mayFail ? this.#random.below(4) : 3;
      if (fate === 0 && isPodActive(pod)) {
        this.#change(pod, { deletionTimestamp: timeOf(this.#nowMs) });
        this.log.push(`another client deletes ${uidOf(pod)}`);
        continue;
      }
      const hasSucceeded = fate > 1 && isPodActive(pod);
      // the controller removes the finalizer before it deletes a surplus pod, so that pod's outcome does not count
      if (hasSucceeded && isTracked(pod)) this.#succeeded.add(indexOf(this.#job, pod) ?? uidOf(pod));
      this.#change(pod, {}, { phase: hasSucceeded ? 'Succeeded' : 'Failed' });
      this.log.push(`${uidOf(pod)} ${hasSucceeded ? 'succeeds' : 'fails'}`);
    }
  }

  #fault(): string | undefined {
    const job = this.#job;
    const active = this.#pods.filter(isPodActive);
    const indexes = active.flatMap((pod) => indexOf(job, pod) ?? []);
    if (new Set(indexes).size < indexes.length) return `an index runs twice: ${indexes.join(' ')}`;
    const again = active.find((pod) => this.#succeeded.has(indexOf(job, pod) ?? ''));
    if (again) return `index ${indexOf(job, again)} runs again after its success`;
    if (this.#sideBySide > (job.spec?.parallelism ?? 1)) return `${this.#sideBySide} pods run in parallel`;
    this.#sideBySide = 0;
    if (!isJobFinished(job)) return undefined;
    const { succeeded } = job.status ?? {};
    const { completions = 1 } = job.spec ?? {};
    if (this.#succeeded.size < completions) return `complete with ${this.#succeeded.size} of ${completions} successes`;
    return succeeded === this.#succeeded.size ? undefined : `${succeeded} counted, ${this.#succeeded.size} succeeded`;
  }

  get isComplete(): boolean {
    return this.#job.status?.conditions?.some(({ type }) => type === 'Complete') ?? false;
  }
}

function faultOf(seed: number): string | undefined {
  const random = seededRandom(seed);
  const simulation = new Simulation(random);
  const explain = (fault: string): string => `seed ${seed}: ${fault}\n${simulation.log.join('\n')}`;
  for (let step = 0; step < 40; step++) {
    const chance = random.below(20);
    if (chance === 0) simulation.change();
    else if (chance < 10) simulation.live(true);
    else {
      const fault = simulation.sync(random.below(3) === 0 ? random.below(8) : Infinity);
      if (fault) return explain(fault);
    }
  }
  simulation.resume();
  for (let round = 0; round < 40; round++) {
    const fault = simulation.sync();
    if (fault) return explain(fault);
    simulation.live(false);
  }
  return simulation.isComplete ? undefined : explain('the Job does not complete');
}

void t.test('a Job counts each success once and completes, even if its controller dies', (t) => {
  const seeds = Array.from({ length: 400 }, (_, i) => i + 1);
  t.equal(
    seeds.map(faultOf).find((fault) => fault !== undefined),
    undefined,
  );
  t.end();
});
