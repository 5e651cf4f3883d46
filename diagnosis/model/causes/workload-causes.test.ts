import t from 'tap';
import { workloadCause } from './workload-causes.ts';

function whatOf(kind: string, generation: number, events: readonly object[]): string {
  const cluster = { nowMs: 0, knows: () => true, get: () => {}, events: () => events, pods: () => [] };
  const status = { replicas: 1, desiredNumberScheduled: 1, numberReady: 0, observedGeneration: generation };
  const spec = { replicas: 1, template: { spec: { containers: [] } } };
  const object = { apiVersion: 'apps/v1', kind, metadata: { name: 'web', generation }, spec, status };
  return workloadCause(object, cluster as never)?.what ?? '';
}

void t.test('repeated replacements of pods are a problem, but repeated rollouts are not', (t) => {
  const deleted = [{ reason: 'SuccessfulDelete', count: 10, message: 'Delete Pod web-0' }];
  t.match(whatOf('StatefulSet', 1, deleted), 'again and again');
  t.notMatch(whatOf('StatefulSet', 11, deleted), 'again and again');
  const failed = Array.from({ length: 6 }, (_, i) => ({
    reason: 'FailedDaemonPod',
    count: 1,
    message: `web-${i} on node a`,
  }));
  t.match(whatOf('DaemonSet', 1, failed), 'again and again');
  t.notMatch(whatOf('DaemonSet', 1, failed.slice(4)), 'again and again');
  const spread = failed.map((event, i) => ({ ...event, message: `web-${i} on node n${i}` }));
  t.notMatch(whatOf('DaemonSet', 1, spread), 'again and again');
  t.match(whatOf('StatefulSet', 60, [{ ...deleted[0], count: 50 }]), 'again and again');
  t.end();
});
