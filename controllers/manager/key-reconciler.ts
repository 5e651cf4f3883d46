import { asOneDecision } from '../../client/as-one-decision.ts';
import { WorkQueue } from '../../client/work-queue.ts';
import type { Reconcile, WorkQueueOptions } from '../../client/work-queue.ts';
import type { Controller, ControllerContext } from './controller-context.ts';
import { keysIn } from './watch.ts';
import type { Enqueue, Keys, Source } from './watch.ts';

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

/** Creates a controller with arbitrary keys. If the keys name objects of one kind, use `reconciler` instead. */
export function keyReconciler(
  { client, clock, log, queueMetrics: metrics, informers }: ControllerContext,
  { watches = [], listKeys = () => [], resyncMs, reconcile, ...options }: KeyReconcilerOptions,
): Reconciler {
  const queue = new WorkQueue({ ...options, clock, log, metrics });
  const enqueue: Enqueue = (key, delayMs = 0) => queue.addAfter(key, delayMs);
  const enqueueListed = (): void => keysIn(listKeys()).forEach((key) => enqueue(key));
  let cancelResync: (() => void) | undefined;
  for (const source of watches) source.subscribe(enqueue, informers);
  return {
    enqueue,
    start() {
      enqueueListed();
      if (resyncMs !== undefined) cancelResync = clock.every(resyncMs, enqueueListed);
      queue.start((key, signal) => asOneDecision(client, () => reconcile(key, signal)));
    },
    stop() {
      cancelResync?.();
      return queue.stop();
    },
  };
}
