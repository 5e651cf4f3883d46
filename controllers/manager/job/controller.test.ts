import t from 'tap';
import type { Test } from 'tap';
import { sleep } from '../../../base/clock.ts';
import type { Job, JobSpec } from '../../../api/types/batch-v1.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import { events, jobs, namespaces, pods } from '../../../client/resources.ts';
import { FakeStatus } from '../../../client/testing/fake-store.ts';
import { eventually } from '../../../testing/eventually.ts';
import { controllerRef } from '../claim.ts';
import { startCluster } from '../testing/cluster.ts';
import { trackingFinalizer } from './view.ts';

const labels = { job: 'j' };
const template = { metadata: { labels }, spec: { containers: [{ name: 'c' }], restartPolicy: 'Never' } };

async function start(test: Test, spec: Partial<JobSpec>) {
  const controllers = ['job-controller', 'ttl-after-finished-controller'];
  const cluster = await startCluster(test, { controllers, leaderElect: false });
  const defaults = { parallelism: 1, completions: 1, backoffLimit: 6, selector: { matchLabels: labels }, template };
  cluster.create(jobs, { metadata: { name: 'j' }, spec: { ...defaults, ...spec } });
  const job = (): Job | undefined => cluster.store.find(jobs, 'default', 'j');
  const end = (pod: Pod, phase: string): void => {
    if (pod.status?.phase !== phase) cluster.patch(pods, pod.metadata?.name ?? '', { status: { phase } });
  };
  const condition = (type: string) => job()?.status?.conditions?.find((c) => c.type === type && c.status === 'True');
  const tracked = (): number =>
    cluster.list(pods).filter(({ metadata }) => (metadata?.finalizers ?? []).includes(trackingFinalizer)).length;
  return { ...cluster, job, end, condition, tracked };
}

void t.test('a Job creates pods until enough succeed, and counts each once', async (test) => {
  const { list, end, condition, job, tracked } = await start(test, { parallelism: 2, completions: 5 });
  let most = 0;
  await eventually('complete', () => {
    const running = list(pods).filter((pod) => pod.status?.phase === undefined);
    most = Math.max(most, running.length);
    running.forEach((pod) => end(pod, 'Succeeded'));
    return condition('Complete') !== undefined;
  });
  test.match(job()?.status, { succeeded: 5, failed: 0, active: 0 });
  test.strictSame([list(pods).length, tracked()], [5, 0]);
  test.ok(most <= 2, 'no more than two ran at once');
  await eventually('an event', () =>
    list(events).some((event) => (event as { reason?: string }).reason === 'Completed'),
  );
});

void t.test('a Job counts a deleted, unfinished pod as a failure before the pod disappears', async (test) => {
  const { list, store, condition, job } = await start(test, { backoffLimit: 0 });
  await eventually('a pod', () => list(pods).length === 1);
  store.delete(pods, 'default', list(pods)[0]?.metadata?.name ?? '', undefined);
  await eventually('failed', () => condition('Failed')?.reason === 'BackoffLimitExceeded');
  test.equal(job()?.status?.failed, 1);
  await eventually('gone', () => list(pods).length === 0);
});

void t.test('a finished Job is deleted after its TTL', async (test) => {
  const { list, end, job, condition } = await start(test, { ttlSecondsAfterFinished: 1 });
  await eventually('a pod', () => list(pods).length === 1);
  list(pods).forEach((pod) => end(pod, 'Succeeded'));
  await eventually('complete', () => condition('Complete') !== undefined);
  await eventually('the Job is being deleted', () => job()?.metadata?.deletionTimestamp !== undefined);
  test.strictSame(job()?.metadata?.finalizers, ['foregroundDeletion']);
});

void t.test('pods of a deleted Job lose their finalizer', async (test) => {
  const { list, store, patch, job, tracked } = await start(test, { parallelism: 2, completions: 2 });
  await eventually('two pods', () => tracked() === 2);
  // pods that reach the cache after the deletion wait for the garbage collector, which does not run here
  const status = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] };
  for (const { metadata } of list(pods)) patch(pods, metadata?.name ?? '', { status });
  await eventually('the controller has seen the pods', () => job()?.status?.ready === 2);
  store.delete(jobs, 'default', 'j', undefined);
  await eventually('the finalizers are removed', () => tracked() === 0);
  test.equal(list(pods).length, 2);
});

void t.test('a Job with activeDeadlineSeconds: 0 fails without creating a pod', async (test) => {
  const { server, condition } = await start(test, { activeDeadlineSeconds: 0 });
  await eventually('failed', () => condition('Failed')?.reason === 'DeadlineExceeded');
  test.notOk(server.requests.some((line) => line.startsWith('POST') && line.includes('/pods')));
});

void t.test('pods of another Job controller keep their finalizer', async (test) => {
  const { create, patch, list, job, tracked } = await start(test, { managedBy: 'example.com/other' });
  const add = (name: string, ownerReferences: object[]) =>
    create(pods, {
      metadata: { name, ownerReferences, finalizers: [trackingFinalizer], deletionTimestamp: '2026-01-01T00:00:00Z' },
    });
  const owner = controllerRef(jobs, job() ?? {});
  patch(jobs, 'j', { status: { conditions: [{ type: 'Complete', status: 'True' }] } });
  add('managed', [owner]);
  add('foreign', [{ ...owner, apiVersion: 'example.com/v1', uid: 'other' }]);
  add('orphan', []);
  await eventually('the orphan is gone', () => list(pods).every(({ metadata }) => metadata?.name !== 'orphan'));
  test.equal(tracked(), 2);
});

void t.test('a Job that meets its success policy just after a node has refused a pod is complete', async (test) => {
  const successPolicy = { rules: [{ succeededIndexes: '0' }] };
  const spec = { completionMode: 'Indexed', parallelism: 10, completions: 10, successPolicy };
  const { list, patch, end, condition } = await start(test, spec);
  await eventually('ten pods exist', () => list(pods).length === 10);
  const podAt = (index: number) => list(pods).find(({ metadata }) => metadata?.name?.startsWith(`j-${index}-`))!;
  await sleep(500);
  patch(pods, podAt(9).metadata!.name!, { status: { phase: 'Failed', reason: 'OutOfcpu' } });
  await sleep(400); // the next sync falls into the pause after the refusal
  end(podAt(0), 'Succeeded');
  await eventually('the Job ends', () => condition('Complete') ?? condition('Failed'));
  test.equal(condition('Complete')?.reason, 'SuccessPolicy');
});

void t.test('a terminating namespace frees a failed pod that waits for its replacement', async (test) => {
  const spec = { completionMode: 'Indexed', backoffLimitPerIndex: 2 } as const;
  const { server, store, list, end, patch, job } = await start(test, spec);
  await eventually('a pod', () => list(pods).length === 1);
  server.intercept = (method, path) =>
    method === 'POST' && path.endsWith('/pods') ? new FakeStatus(403, 'Forbidden', 'terminating') : undefined;
  const [pod] = list(pods);
  end(pod!, 'Failed');
  store.delete(pods, 'default', pod?.metadata?.name ?? '', undefined);
  await eventually('the Job has seen the failure', () => job()?.status?.active === 0);
  test.equal(list(pods).length, 1, 'the pod keeps the failure count');
  patch(namespaces, 'default', { metadata: { finalizers: ['example.com/hold'] } });
  store.delete(namespaces, '', 'default', undefined);
  await eventually('the pod is gone', () => list(pods).length === 0);
});

void t.test('a suspended Job whose last pod succeeds has a start time, which a finished Job needs', async (test) => {
  const { store, list, end, patch, condition, job } = await start(test, { podReplacementPolicy: 'Failed' });
  await eventually('a pod', () => job()?.status?.active === 1);
  store.delete(pods, 'default', list(pods)[0]?.metadata?.name ?? '', undefined);
  await eventually('the pod terminates', () => job()?.status?.terminating === 1);
  patch(jobs, 'j', { spec: { suspend: true } });
  await eventually('suspended', () => condition('Suspended') !== undefined);
  end(list(pods)[0]!, 'Succeeded');
  await eventually('complete', () => condition('Complete') !== undefined);
  test.ok(job()?.status?.startTime);
});
