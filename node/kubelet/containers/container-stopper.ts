import { containerNamed } from '../../../api/pods/containers.ts';
import type { LifecycleHandler, Pod } from '../../../api/types/core-v1.ts';
import { elapsedMs } from '../../../base/clock.ts';
import { atMost } from '../at-most.ts';
import type { EventSink, StarterOptions } from './container-starter.ts';
import { runHook } from './lifecycle-hooks.ts';
import type { StopAction } from '../plan/actions.ts';
import type { ProbeTarget } from '../probes/probe-runner.ts';

/** the StopContainer call times out this long after the grace period */
const stopSlackMs = 30_000;
/**
 * the minimum time that a container gets after SIGTERM, even if its preStop hook or the wait for other containers has
 * used up the grace period
 */
const leastGraceMs = 2000;

type StopperOptions = Pick<StarterOptions, 'cri' | 'clock' | 'isSimulated' | 'untilUnused'>;

interface End {
  readonly ended: Promise<void>;
  readonly resolve: () => void;
}

export interface StopInput {
  /** undefined if only the runtime knows the pod; no hooks run in that case */
  readonly pod: Pod | undefined;
  readonly action: StopAction;
  /** the end of the grace period, on the `elapsedMs` clock */
  readonly untilMs: number;
  /** false if a later stop with a shorter grace period replaced this one */
  readonly isCurrent: () => boolean;
  readonly event: EventSink;
}

/** Stops containers. All preStop hooks run concurrently, but SIGTERM waits for the containers in `action.after`. */
export class ContainerStopper {
  readonly #options: StopperOptions;
  readonly #closing: AbortSignal;
  /** the preStop hooks that have started, by container id, so that a repeated stop does not run one again */
  readonly #hooks = new Map<string, Promise<void>>();
  readonly #ends = new Map<string, End>();

  /**
   * `closing` aborts when the kubelet stops.
   * Containers that still wait to be stopped are then left to the next kubelet.
   */
  constructor(options: StopperOptions, closing: AbortSignal) {
    this.#options = options;
    this.#closing = closing;
  }

  async stop(input: StopInput): Promise<void> {
    const { cri, clock } = this.#options;
    const { action, untilMs, isCurrent } = input;
    const { id, after = [] } = action;
    const end = this.#endOf(id);
    const before = [this.#preStop(input), this.#unused(input)].filter((each) => each !== undefined);
    if (before.length > 0) await atMost(untilMs - elapsedMs(clock), Promise.allSettled(before), clock, this.#closing);
    const others = after.flatMap((other) => this.#ends.get(other)?.ended ?? []);
    if (others.length > 0) await atMost(untilMs - elapsedMs(clock), Promise.all(others), clock, this.#closing);
    if (this.#closing.aborted || !isCurrent()) return;
    const leftMs = Math.max(leastGraceMs, untilMs - elapsedMs(clock));
    const request = { containerId: id, timeout: Math.ceil(leftMs / 1000) };
    await cri.call('StopContainer', request, { timeoutMs: leftMs + stopSlackMs });
    end.resolve();
    this.#ends.delete(id);
    this.#hooks.delete(id);
  }

  #endOf(id: string): End {
    const known = this.#ends.get(id);
    if (known) return known;
    const { promise: ended, resolve } = Promise.withResolvers<void>();
    const end = { ended, resolve };
    this.#ends.set(id, end);
    return end;
  }

  /** Waits until no Service routes to a deleted pod. Otherwise new connections would hit a stopped container. */
  #unused({ pod }: StopInput): Promise<void> | undefined {
    return pod?.metadata?.deletionTimestamp === undefined ? undefined : this.#options.untilUnused?.(pod);
  }

  #preStop({ pod, action, untilMs, event }: StopInput): Promise<void> | undefined {
    const { id, name, withoutHook } = action;
    const known = this.#hooks.get(id);
    if (known) return known;
    const container = pod && containerNamed(pod, name);
    const hook = container?.lifecycle?.preStop;
    if (!pod || !container || !hook || withoutHook || untilMs <= elapsedMs(this.#options.clock)) return undefined;
    const target = { pod, container, containerId: id, podIp: pod.status?.podIP ?? '' };
    const done = this.#run(hook, target, event);
    this.#hooks.set(id, done);
    return done;
  }

  async #run(hook: LifecycleHandler, target: ProbeTarget, event: EventSink): Promise<void> {
    const failure = await runHook(hook, target, this.#options, this.#closing);
    if (this.#closing.aborted) return;
    // The event omits the hook's output: it may contain secrets, and more people can read events than logs.
    if (failure !== undefined) event('Warning', 'FailedPreStopHook', 'PreStopHook failed');
  }
}
