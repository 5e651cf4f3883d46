import { DurationHistogram } from '../../base/metrics/duration-histogram.ts';
import { histograms, metric } from '../../base/metrics/metrics-text.ts';
import type { WorkQueueMetrics } from '../../client/work-queue.ts';

interface Queue {
  adds: number;
  retries: number;
  depth: number;
  readonly waited: DurationHistogram;
  readonly worked: DurationHistogram;
}

/** Metrics of the controllers' work queues. The metric names are those of client-go. */
export class QueueMetrics implements WorkQueueMetrics {
  readonly #queues = new Map<string, Queue>();

  added(queue: string, depth: number): void {
    const found = this.#queue(queue);
    found.adds++;
    found.depth = depth;
  }

  started(queue: string, waitedMs: number): void {
    const found = this.#queue(queue);
    found.depth = Math.max(0, found.depth - 1);
    found.waited.observe(waitedMs);
  }

  finished(queue: string, tookMs: number): void {
    this.#queue(queue).worked.observe(tookMs);
  }

  retried(queue: string): void {
    this.#queue(queue).retries++;
  }

  text(): string {
    const queues = [...this.#queues].map(([name, of]) => ({ labels: { name }, of }));
    const each = (field: 'adds' | 'retries' | 'depth') => queues.map(({ labels, of }) => [labels, of[field]] as const);
    const durations = (field: 'waited' | 'worked') => queues.map(({ labels, of }) => [labels, of[field]] as const);
    return [
      metric('workqueue_adds_total', 'counter', 'Keys that were added to a queue.', each('adds')),
      metric('workqueue_depth', 'gauge', 'Keys that wait in a queue.', each('depth')),
      metric('workqueue_retries_total', 'counter', 'Keys that are handled again after a failure.', each('retries')),
      histograms('workqueue_queue_duration_seconds', 'How long keys waited in a queue.', durations('waited')),
      histograms('workqueue_work_duration_seconds', 'How long handling a key took.', durations('worked')),
    ].join('');
  }

  #queue(name: string): Queue {
    const known = this.#queues.get(name);
    if (known !== undefined) return known;
    const queue = { adds: 0, retries: 0, depth: 0, waited: new DurationHistogram(), worked: new DurationHistogram() };
    this.#queues.set(name, queue);
    return queue;
  }
}
