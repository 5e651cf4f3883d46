import type { Pod } from '../../api/types/core-v1.ts';
import type { Clock } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import type { Random } from '../../base/random.ts';
import { nextTurn } from '../../base/time/slices.ts';
import { messageOf } from '../../client/api-errors.ts';
import type { EventRecorder } from '../../client/events.ts';
import { keyOf, type KubeClient } from '../../client/types.ts';
import type { SchedulerMetrics } from '../metrics/scheduler-metrics.ts';
import { BackgroundWork } from './background-work.ts';
import { chooseNode, type Chosen, type Unschedulable } from './choose-node.ts';
import { chooseWithExtenders } from './choose-with-extenders.ts';
import type { ClusterCache } from './cache/cluster-cache.ts';
import type { ClaimBinder } from './devices/claim-binder.ts';
import type { Extender } from './extender.ts';
import type { ClusterChange, PodInfo } from './framework.ts';
import { GroupScheduler } from './groups/group-scheduler.ts';
import { KnownRefusals, queueingHintOf, type KnownRefusal } from './known-refusals.ts';
import { noteDecision } from './note-decision.ts';
import type { Nominations } from './nominations.ts';
import { PodBinder } from './binding/pod-binder.ts';
import { isPodGroup } from './cache/pod-groups.ts';
import { podInfoOf } from './cache/pod-info.ts';
import { PodReports } from './pod-reports.ts';
import type { Preemption } from './preemption.ts';
import type { Preemptor } from './preemptor.ts';
import { profileNameOf, type Profile } from './profile.ts';
import { Reservations, type ReservePlugin } from './reservations.ts';
import type { SchedulingQueue } from './scheduling-queue.ts';
import type { WaitingPods } from './binding/waiting-pods.ts';

export interface SchedulingLoopOptions {
  readonly client: KubeClient;
  readonly cache: ClusterCache;
  readonly queue: SchedulingQueue;
  readonly waiting: WaitingPods;
  readonly nominations: Nominations;
  readonly preemptor: Preemptor;
  /** by `spec.schedulerName` */
  readonly profiles: ReadonlyMap<string, Profile>;
  readonly extenders: readonly Extender[];
  readonly reservePlugins: readonly ReservePlugin[];
  readonly claims: ClaimBinder;
  readonly recorderOf: (pod: Pod) => EventRecorder;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  readonly metrics?: SchedulerMetrics;
}

/** the maximum number of concurrent API requests that bind pods or update their conditions */
const requestsMax = 32;
const flushPeriodMs = 30_000;
/** the number of decisions before the scheduler yields to the event loop */
const decisionsPerTurn = 16;

const preemptionText = (preemption: Preemption | string): string =>
  typeof preemption === 'string'
    ? preemption
    : `found a potential placement for pod on node ${preemption.node}, preempting ${preemption.victims.length} victims`;

/**
 * Chooses nodes for one pod or pod group at a time, and binds pods in the background. A scheduling decision never waits
 * for the API server, only for extenders.
 */
export class SchedulingLoop {
  readonly #options: SchedulingLoopOptions;
  readonly #requests = new BackgroundWork();
  readonly #binder: PodBinder;
  readonly #reports: PodReports;
  readonly #groups: GroupScheduler;
  #wake: () => void = () => {};
  #startAt = 0;
  #changes = 0;
  readonly #refusals = new KnownRefusals();

  constructor(options: SchedulingLoopOptions) {
    this.#options = options;
    const requests = this.#requests;
    const onRetry = (): void => this.#wake();
    const reports = new PodReports(options);
    this.#reports = reports;
    this.#binder = new PodBinder({
      ...options,
      requests,
      reports,
      onRetry,
      onRoom: (pod) => this.changed('pod-removed', pod),
      // a reservation may exist in memory only, so no watch event reports its end
      onUnreserved: () => {
        this.changed('storage-changed');
        this.changed('devices-changed');
      },
    });
    const binder = this.#binder;
    this.#groups = new GroupScheduler({ ...options, requests, requestsMax, binder, reports, onRetry });
  }

  wake(): void {
    this.#wake();
  }

  /** Call this when the cluster changes, to retry waiting pods. `pod` is the added or removed pod, if any. */
  changed(change: ClusterChange, pod?: PodInfo): void {
    this.#changes++;
    this.#options.queue.changed({ change, pod }, this.#options.clock.monotonicMs());
    this.#wake();
  }

  cancelWait(uid: string, reason: string): boolean {
    return this.#binder.cancelWait(uid, reason);
  }

  nodeDeleted(name: string): void {
    this.#binder.nodeDeleted(name);
    this.changed('node-removed');
  }

  async run(signal: AbortSignal): Promise<void> {
    const { queue, clock } = this.#options;
    const cancelFlush = clock.every(flushPeriodMs, () => {
      queue.flushUnschedulable(clock.monotonicMs());
      this.#requests.add(this.#recheckDevices());
      this.#wake();
    });
    const onAbort = (): void => {
      void this.#binder.stop(); // this loop may be waiting for bindings, which wait for the API server
      this.#wake();
    };
    signal.addEventListener('abort', onAbort, { once: true });
    let decisions = 0;
    while (!signal.aborted) {
      await this.#requests.below(requestsMax);
      if (signal.aborted) break;
      const next = queue.pop(clock.monotonicMs());
      if (next === undefined) await this.#idle();
      else if (isPodGroup(next)) await this.#groups.schedule(next);
      else {
        const extenders = this.#options.extenders.filter((extender) => extender.isFor(next));
        if (extenders.length === 0) this.#tryDecide(next);
        else await this.#tryDecideWith(extenders, next);
      }
      if (++decisions % decisionsPerTurn === 0) await nextTurn();
    }
    cancelFlush();
    signal.removeEventListener('abort', onAbort);
    await this.#binder.stop();
    await this.#requests.below(1);
  }

  async #recheckDevices(): Promise<void> {
    if (await this.#options.claims.recheckAssumed()) this.changed('devices-changed');
  }

  #idle(): Promise<void> {
    const { queue, clock } = this.#options;
    return new Promise((resolve) => {
      let cancel = (): void => {};
      this.#wake = () => {
        this.#wake = () => {};
        cancel();
        resolve();
      };
      const nextAtMs = queue.nextAtMs();
      if (nextAtMs !== undefined) cancel = clock.after(Math.max(0, nextAtMs - clock.monotonicMs()), () => this.#wake());
    });
  }

  /** Catches errors, so that one invalid pod does not stop the loop. */
  #tryDecide(pod: Pod): void {
    const done = this.#measure(pod);
    try {
      done(this.#decide(pod));
    } catch (error) {
      done(error);
    }
  }

  /**
   * Like `#tryDecide`, but also calls extenders. No other pod is scheduled meanwhile, because it could take the same
   * resources.
   */
  async #tryDecideWith(extenders: readonly Extender[], pod: Pod): Promise<void> {
    const done = this.#measure(pod);
    try {
      done(await this.#decideWith(extenders, pod));
    } catch (error) {
      done(error);
    }
  }

  /**
   * Starts timing a decision. Returns a function to call with the outcome: true if the pod gets a node, false if it is
   * unschedulable, or the error.
   */
  #measure(pod: Pod): (outcome: unknown) => void {
    const { clock } = this.#options;
    const startedMs = clock.monotonicMs();
    return (outcome) => {
      const tookMs = clock.monotonicMs() - startedMs;
      const result = outcome === true ? 'scheduled' : outcome === false ? 'unschedulable' : 'error';
      noteDecision(this.#options, pod, result, tookMs);
      if (result === 'error') this.#requests.add(this.#decisionFailed(pod, outcome));
    };
  }

  async #decisionFailed(pod: Pod, error: unknown): Promise<void> {
    const { queue, clock, log, waiting } = this.#options;
    const message = messageOf(error);
    const level = waiting.countFailure(pod) ? 'error' : 'debug';
    log[level]({ pod: keyOf(pod), error: message }, 'could not schedule the pod because of an error; trying again');
    await this.#reports.report(pod, 'SchedulerError', message);
    queue.retry(pod.metadata?.uid ?? '', clock.monotonicMs());
    this.#wake();
  }

  #profileOf(pod: Pod): Profile {
    const profile = this.#options.profiles.get(profileNameOf(pod));
    if (profile === undefined) throw new Error(`no profile is named ${pod.spec?.schedulerName}`);
    return profile;
  }

  /** Returns true if the pod gets a node. */
  #decide(pod: Pod): boolean {
    const { cache, random, nominations, preemptor } = this.#options;
    const info = podInfoOf(pod);
    const profile = this.#profileOf(pod);
    const nominated = nominations.nodeOf(pod);
    // reuse the cached "unschedulable" result of an equivalent pod, unless this pod has a nominated node
    const isCacheable = nominated === undefined;
    const state = `${cache.version} ${nominations.version} ${this.#changes}`;
    const known = isCacheable ? this.#refusals.find(info, state) : undefined;
    if (known) {
      this.#requests.add(this.#refuse(pod, known));
      return false;
    }
    const startAt = this.#startAt++;
    const expected = nominations.before(pod);
    const outcome = chooseNode(info, cache, { ...profile, random, startAt, expected, nominated });
    if (outcome.node !== undefined) return this.#place(info, outcome);
    const preemption = profile.preemption && cache.nodes.length > 0 && preemptor.plan(info, cache, profile, startAt);
    const refusal = this.#conclude(info, profile, outcome, preemption || undefined);
    if (isCacheable && typeof preemption !== 'object') this.#refusals.keep(info, state, refusal);
    return false;
  }

  async #decideWith(extenders: readonly Extender[], pod: Pod): Promise<boolean> {
    const { cache, random, nominations, preemptor, queue, log } = this.#options;
    const info = podInfoOf(pod);
    const profile = this.#profileOf(pod);
    const startAt = this.#startAt++;
    const expected = nominations.before(pod);
    const options = { ...profile, random, startAt, expected, nominated: nominations.nodeOf(pod) };
    const outcome = await chooseWithExtenders(info, cache, extenders, options, log);
    const uid = pod.metadata?.uid ?? '';
    // the pod may be deleted during each wait for the extenders
    if (!queue.has(uid)) return false;
    if (outcome.node !== undefined) return this.#place(info, outcome);
    const preemption =
      profile.preemption &&
      cache.nodes.length > 0 &&
      (await preemptor.planWith(extenders, info, cache, profile, startAt));
    if (queue.has(uid)) this.#conclude(info, profile, outcome, preemption || undefined);
    else nominations.delete(uid);
    return false;
  }

  #place(info: PodInfo, { node }: Chosen): boolean {
    const { cache, reservePlugins, clock, log } = this.#options;
    const { pod } = info;
    const reserved = Reservations.make(reservePlugins, info, node, clock, log);
    cache.assume(pod, node.name);
    this.#binder.bind(pod, node.name, reserved);
    return true;
  }

  /** Reports why the pod is unschedulable, and preempts other pods for it if possible. */
  #conclude(
    info: PodInfo,
    profile: Profile,
    { message, plugins }: Unschedulable,
    preemption: Preemption | string | undefined,
  ): KnownRefusal {
    const { cache, claims } = this.#options;
    const text = preemption === undefined ? '' : ` preemption: ${preemptionText(preemption)}`;
    const refusal = { message: message + text, wakenBy: queueingHintOf(info, plugins, cache, profile.filters) };
    const free = plugins.has(claims.name) ? claims.freeFor(info, cache.nodes) : undefined;
    this.#requests.add(this.#refuse(info.pod, refusal, typeof preemption === 'object' ? preemption : undefined, free));
    return refusal;
  }

  /**
   * Reports the pod as unschedulable, and evicts the victims, if any.
   * Meanwhile the pod is not requeued, because another scheduling attempt could cause further evictions.
   */
  async #refuse(
    pod: Pod,
    { message, wakenBy }: KnownRefusal,
    preemption?: Preemption,
    free?: () => Promise<void>,
  ): Promise<void> {
    const { queue, clock, log, preemptor, waiting } = this.#options;
    log.debug({ pod: keyOf(pod), message }, 'unschedulable');
    await this.#reports.report(pod, 'Unschedulable', message);
    if (preemption ?? free) {
      try {
        await free?.();
        if (preemption) await preemptor.execute(pod, preemption);
      } catch (error) {
        const level = waiting.countFailure(pod) ? 'warn' : 'debug';
        log[level]({ pod: keyOf(pod), error: messageOf(error) }, 'could not make room for the pod; trying again');
        queue.retry(pod.metadata?.uid ?? '', clock.monotonicMs());
        this.#wake();
        return;
      }
    }
    queue.unschedulable(pod.metadata?.uid ?? '', wakenBy, clock.monotonicMs());
    this.#wake();
  }
}
