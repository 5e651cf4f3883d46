import t from 'tap';
import type { Pod, PodSpec } from '../../api/types/core-v1.ts';
import { Heap } from './heap.ts';
import type { ClusterChange } from './framework.ts';
import { SchedulingQueue, type QueueingHint } from './scheduling-queue.ts';

const pod = (name: string, spec: Partial<PodSpec> = {}): Pod => ({
  metadata: { name, uid: name, namespace: 'default' },
  spec: { containers: [], ...spec },
});
const only =
  (change: ClusterChange): QueueingHint =>
  (event) =>
    event.change === change;
const popped = (queue: SchedulingQueue, nowMs: number): string | undefined => queue.pop(nowMs)?.metadata?.name;

void t.test('the heap pops its items in order', (t) => {
  const heap = new Heap<number>((a, b) => a < b);
  for (const n of [5, 3, 8, 1, 9, 2, 2]) heap.push(n);
  const out: (number | undefined)[] = [];
  while (heap.size > 0) out.push(heap.pop());
  t.strictSame(out, [1, 2, 2, 3, 5, 8, 9]);
  t.equal(heap.pop(), undefined);
  t.end();
});

void t.test('pop takes the highest priority first, then the oldest', (t) => {
  const queue = new SchedulingQueue();
  queue.set(pod('old'), 1);
  queue.set(pod('new'), 2);
  queue.set(pod('urgent', { priority: 10 }), 3);
  t.strictSame(
    [popped(queue, 4), popped(queue, 4), popped(queue, 4), popped(queue, 4)],
    ['urgent', 'old', 'new', undefined],
  );
  t.end();
});

void t.test('pods whose attempts are slow and fail do not starve a newer pod', (t) => {
  for (const fail of ['retry', 'unschedulable']) {
    const queue = new SchedulingQueue();
    for (const name of ['a', 'b', 'c', 'd', 'new']) queue.set(pod(name), name.length);
    const tried = [];
    for (let nowMs = 5000; tried.length < 5; nowMs += 5000) {
      const name = popped(queue, nowMs)!;
      tried.push(name);
      if (fail === 'retry') queue.retry(name, nowMs);
      else queue.unschedulable(name, () => true, nowMs);
      queue.changed({ change: 'node-removed' }, nowMs);
    }
    t.strictSame(tried, ['a', 'b', 'c', 'd', 'new'], fail);
  }
  t.end();
});

void t.test('a gated pod waits until its gates are gone', (t) => {
  const queue = new SchedulingQueue();
  queue.set(pod('a', { schedulingGates: [{ name: 'g' }] }), 0);
  t.equal(popped(queue, 1), undefined);
  queue.set(pod('a'), 2);
  t.equal(popped(queue, 2), 'a');
  t.end();
});

void t.test('a pod waits until its ResourceClaims are created from their templates', (t) => {
  const queue = new SchedulingQueue();
  const waiting = pod('a', { resourceClaims: [{ name: 'gpu', resourceClaimTemplateName: 'one-gpu' }] });
  queue.set(waiting, 0);
  t.equal(popped(queue, 1), undefined);
  queue.set({ ...waiting, status: { resourceClaimStatuses: [{ name: 'gpu' }] } }, 2);
  t.equal(popped(queue, 2), 'a');
  t.end();
});

void t.test('a change that may help requeues an unschedulable pod, which still waits for its backoff', (t) => {
  const queue = new SchedulingQueue();
  queue.set(pod('a'), 0);
  t.equal(popped(queue, 0), 'a');
  queue.unschedulable('a', only('pod-removed'), 0);
  queue.changed({ change: 'pod-added' }, 100);
  t.equal(queue.nextAtMs(), undefined, 'that change does not help');
  queue.changed({ change: 'pod-removed' }, 200);
  t.equal(popped(queue, 999), undefined);
  t.equal(queue.nextAtMs(), 1000);
  t.equal(popped(queue, 1000), 'a');
  queue.unschedulable('a', only('pod-removed'), 1000);
  queue.changed({ change: 'pod-removed' }, 1001);
  t.equal(queue.nextAtMs(), 3000, 'the backoff doubles');
  t.end();
});

void t.test('a cluster change during a pod’s scheduling attempt still wakes the pod', (t) => {
  const queue = new SchedulingQueue();
  queue.set(pod('a'), 0);
  popped(queue, 0);
  queue.changed({ change: 'node-added' }, 1);
  queue.unschedulable('a', only('node-added'), 2);
  t.equal(queue.nextAtMs(), 1002);
  t.end();
});

void t.test('pop never returns a removed pod', (t) => {
  const queue = new SchedulingQueue();
  queue.set(pod('a'), 0);
  queue.remove('a');
  t.equal(popped(queue, 0), undefined);
  queue.set(pod('a'), 1);
  t.equal(popped(queue, 1), 'a', 'a pod with that uid is queued when it is added again');
  queue.remove('a');
  queue.retry('a', 2);
  t.strictSame(queue.counts(), { active: 0, backoff: 0, unschedulable: 0 });
  t.end();
});

void t.test('an unschedulable pod that no event wakes is tried again after five minutes', (t) => {
  const queue = new SchedulingQueue();
  queue.set(pod('a'), 0);
  popped(queue, 0);
  queue.unschedulable('a', () => false, 0);
  queue.flushUnschedulable(300_000);
  t.equal(popped(queue, 300_000), undefined);
  queue.flushUnschedulable(300_001);
  t.equal(popped(queue, 300_001), 'a');
  t.end();
});

void t.test('a queueing hint that many pods share is called only once per event', (t) => {
  const queue = new SchedulingQueue();
  let asked = 0;
  const wakenBy: QueueingHint = () => ++asked < 0;
  for (let i = 0; i < 900; i++) queue.set(pod(`p${i}`), 0);
  for (let name = popped(queue, 0); name !== undefined; name = popped(queue, 0)) queue.unschedulable(name, wakenBy, 0);
  queue.changed({ change: 'pod-added' }, 1);
  t.equal(asked, 1);
  t.equal(queue.counts().unschedulable, 900);
  t.end();
});
