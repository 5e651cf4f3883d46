import t from 'tap';
import type { Deployment, ReplicaSet } from '../../api/types/apps-v1.ts';
import type { Job } from '../../api/types/batch-v1.ts';
import type { Pod } from '../../api/types/core-v1.ts';
import { rfc3339 } from '../../base/clock.ts';
import { seededRandom } from '../../base/random.ts';
import { jumpingClock } from '../../base/testing/jumping-clock.ts';
import { deployments, jobs, nodes, pods, replicaSets } from '../../client/resources.ts';
import { eventually } from '../../testing/eventually.ts';
import { startCluster, web } from './testing/cluster.ts';

const minuteMs = 60_000;
const hourSeconds = 3600;

const podsOf = (app: string) => ({
  selector: { matchLabels: { app } },
  template: {
    metadata: { labels: { app } },
    spec: { restartPolicy: 'Never', containers: [{ name: 'c', image: 'app' }] },
  },
});
const job = (name: string, spec: object) => ({
  metadata: { name },
  spec: { ...podsOf(name), parallelism: 1, completions: 1, backoffLimit: 100, ...spec },
});

for (const seed of [1, 2, 3]) {
  void t.test(`a wall clock jump neither shortens nor extends controllers’ timeouts, seed ${seed}`, async (t) => {
    const random = seededRandom(seed);
    const time = jumpingClock();
    const { list, create, patch } = await startCluster(t, { clock: time.clock, nodeMonitorGraceMs: Infinity });
    const now = (): string => rfc3339(time.clock.nowMs());
    const named = <T extends Pod | Job | ReplicaSet | Deployment>(all: T[], name: string): T[] =>
      all.filter(({ metadata }) => metadata?.name?.startsWith(name));
    const podNamed = (name: string): Pod[] => named(list<Pod>(pods), name);
    const isTrue = (type: string) => ({ type, status: 'True', lastTransitionTime: now() });

    const taint = { key: 'leave', effect: 'NoExecute', timeAdded: now() };
    create(nodes, { metadata: { name: 'n1' }, spec: { taints: [taint] }, status: { conditions: [isTrue('Ready')] } });
    const tolerations = [{ operator: 'Exists', tolerationSeconds: hourSeconds }];
    create(pods, { metadata: { name: 'tolerant' }, spec: { nodeName: 'n1', containers: [], tolerations } });
    create(jobs, job('limited', { activeDeadlineSeconds: hourSeconds }));
    create(jobs, job('fails', {}));
    create(jobs, job('done', { ttlSecondsAfterFinished: hourSeconds }));
    patch(jobs, 'done', { status: { conditions: [isTrue('Complete')] } });
    create(deployments, { ...web(1), spec: { ...web(1).spec, progressDeadlineSeconds: hourSeconds } });
    create(replicaSets, {
      metadata: { name: 'slow' },
      spec: { ...podsOf('slow'), replicas: 1, minReadySeconds: hourSeconds },
    });
    await eventually('the pods exist', () => ['slow', 'limited', 'web'].every((name) => podNamed(name).length > 0));
    for (const { metadata } of ['slow', 'limited'].flatMap(podNamed))
      patch(pods, metadata?.name ?? '', { status: { phase: 'Running', conditions: [isTrue('Ready')] } });
    const slow = () => named(list<ReplicaSet>(replicaSets), 'slow')[0]?.status;
    const limited = () => named(list<Job>(jobs), 'limited')[0]?.status;
    await eventually(
      'the controllers have seen the pods become ready',
      () => slow()?.readyReplicas === 1 && limited()?.ready === 1,
    );

    const waits = {
      toleration: () => podNamed('tolerant').every(({ metadata }) => metadata?.deletionTimestamp !== undefined),
      deadline: () => limited()?.conditions?.[0]?.reason === 'DeadlineExceeded',
      ttl: () => named(list<Job>(jobs), 'done').every(({ metadata }) => metadata?.deletionTimestamp !== undefined),
      progress: () => JSON.stringify(list(deployments)).includes('ProgressDeadlineExceeded'),
      minReady: () => slow()?.availableReplicas === 1,
    };
    const ended = (): string[] => Object.entries(waits).flatMap(([name, hasEnded]) => (hasEnded() ? name : []));
    const nextTry = (): Pod | undefined => podNamed('fails').find(({ status }) => status?.phase !== 'Failed');
    for (let round = 1; round <= 3; round++) {
      await eventually('the back-off of the Job ends', () => nextTry() !== undefined);
      const containerStatuses = [{ name: 'c', state: { terminated: { exitCode: 1, finishedAt: now() } } }];
      patch(pods, nextTry()?.metadata?.name ?? '', { status: { phase: 'Failed', containerStatuses } });
      await eventually('the failure is counted', () => named(list<Job>(jobs), 'fails')[0]?.status?.failed === round);
      t.strictSame(ended(), [], `before jump ${round}`);
      time.jump(random);
      time.pass(11 * minuteMs);
    }
    await eventually('the last back-off ends', () => nextTry() !== undefined);
    t.strictSame(ended(), []);
    time.pass(30 * minuteMs);
    for (const [name, hasEnded] of Object.entries(waits)) await eventually(`${name} ends`, hasEnded);
  });
}
