import { asOneDecision } from '../../client/as-one-decision.ts';
import { WorkQueue, type Reconcile, type WorkQueueOptions } from '../../client/work-queue.ts';
import type { Controller, ControllerContext } from './controller-context.ts';
import { keysIn, type Enqueue, type Keys, type Source } from './watch.ts';

export interface KeyReconcilerOptions extends Pick<
  WorkQueueOptions,
  'name' | 'workers' | 'baseDelayMs' | 'maxDelayMs'
> {
  readonly watches?: readonly Source[];
  /** Returns keys to enqueue. Called once after the caches have synced, and then every `resyncMs`. */
  readonly listKeys?: () => Keys;
  readonly resyncMs?: number;
  readonly reconcile: Reconcile;
}

export interface Reconciler extends Controller {
  readonly enqueue: Enqueue;
}

const overdueCheckMs = 60_000;

/** Creates a controller with arbitrary keys. If the keys name objects of one kind, use `reconciler` instead. */
export function keyReconciler(
  { client, clock, log, queueMetrics: metrics, informers }: ControllerContext,
  { watches = [], listKeys = () => [], resyncMs, reconcile, ...options }: KeyReconcilerOptions,
): Reconciler {
  const queue = new WorkQueue({ ...options, clock, log, metrics });
  const enqueue: Enqueue = (key, delayMs = 0) => queue.addAfter(key, delayMs);
  const enqueueListed = (): void => keysIn(listKeys()).forEach((key) => enqueue(key));
  const enqueueOverdue = (): void =>
    watches.flatMap((source) => source.takeOverdue?.() ?? []).forEach((key) => enqueue(key));
  const timers: (() => void)[] = [];
  for (const source of watches) source.subscribe(enqueue, informers);
  return {
    enqueue,
    start() {
      enqueueListed();
      if (resyncMs !== undefined) timers.push(clock.every(resyncMs, enqueueListed));
      if (watches.some((source) => 'takeOverdue' in source)) timers.push(clock.every(overdueCheckMs, enqueueOverdue));
      queue.start((key, signal) => asOneDecision(client, () => reconcile(key, signal)));
    },
    stop() {
      for (const cancel of timers) cancel();
      return queue.stop();
    },
  };
}
