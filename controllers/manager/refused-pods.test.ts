import t from 'tap';
import type { DaemonSetStatus, ReplicaSetStatus } from '../../api/types/apps-v1.ts';
import type { JobStatus } from '../../api/types/batch-v1.ts';
import { rfc3339 } from '../../base/clock.ts';
import { seededRandom } from '../../base/random.ts';
import { TestClock } from '../../base/testing/test-clock.ts';
import { daemonSets, jobs, nodes, pods, replicaSets, statefulSets } from '../../client/resources.ts';
import { FakeStatus } from '../../client/testing/fake-store.ts';
import { eventually } from '../../testing/eventually.ts';
import { startCluster, template } from './testing/cluster.ts';

/** After so many failures in a row, the work queue waits a minute before the next try. */
const refusalsForLongestBackoff = 25;

type Status = DaemonSetStatus & ReplicaSetStatus & JobStatus;

const available = (status: Status) => (status?.availableReplicas ?? status?.numberAvailable) === 1;
const cases = [
  { ref: replicaSets, controller: 'replicaset-controller', isDue: available },
  { ref: statefulSets, controller: 'statefulset-controller', isDue: available },
  { ref: daemonSets, controller: 'daemonset-controller', isDue: available },
  {
    ref: jobs,
    controller: 'job-controller',
    isDue: (status: Status) => status?.conditions?.[0]?.reason === 'DeadlineExceeded',
  },
];

for (const [seed, { ref, controller, isDue }] of cases.entries()) {
  void t.test(`the timers of a ${ref.kind} hold while its second pod is refused`, async (t) => {
    const seconds = 5 + seededRandom(seed).below(20);
    const clock = new TestClock();
    const options = { clock, controllers: [controller], leaderElect: false };
    const { server, store, list, create, patch } = await startCluster(t, options);
    let posts = 0;
    server.intercept = (method, path) =>
      method === 'POST' && path.endsWith('/pods') && posts++ > 0
        ? new FakeStatus(403, 'Forbidden', 'quota')
        : undefined;
    const status = () => (store.get(ref, 'default', 'web') as { status: Status }).status;
    const runUntil = (what: string, stepMs: number, isDone: () => boolean) =>
      eventually(what, () => isDone() || void clock.advance(stepMs));

    for (const name of ['n1', 'n2']) create(nodes, { metadata: { name } });
    const counts = { replicas: 2, parallelism: 2, completions: 2, podManagementPolicy: 'Parallel' };
    const spec = { ...counts, selector: { matchLabels: { app: 'web' } }, template: template('web:1') };
    create(ref, { metadata: { name: 'web' }, spec: { ...spec, minReadySeconds: seconds } });
    await runUntil('the backoff is long', 60_000, () => posts > refusalsForLongestBackoff);

    if (ref === jobs) {
      const ageSeconds = Math.round((clock.nowMs() - Date.parse(status().startTime!)) / 1000);
      patch(jobs, 'web', { spec: { activeDeadlineSeconds: ageSeconds + seconds } });
    }
    const conditions = [{ type: 'Ready', status: 'True', lastTransitionTime: rfc3339(clock.nowMs()) }];
    patch(pods, list(pods)[0]?.metadata?.name ?? '', { status: { phase: 'Running', conditions } });
    const readyCount = () => status().readyReplicas ?? status().numberReady ?? status().ready;
    await runUntil('the pod counts as ready', 1, () => readyCount() === 1);
    // a Job reacts to its own status write after a short delay
    const before = posts;
    if (ref === jobs) await runUntil('that sync has failed too', 10, () => posts > before);
    t.notOk(isDue(status()));
    clock.advance(seconds * 1000 + 1000);
    await runUntil('the timer has fired', 1, () => isDue(status()));
  });
}
