import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import t from 'tap';
import type { Pod } from '../../../api/types/core-v1.ts';
import { pods } from '../../../client/resources.ts';
import { eventually } from '../../../testing/eventually.ts';
import { startNode } from '../testing/node.ts';
import { PodActions } from './pod-actions.ts';
import { PodWorkers } from './pod-workers.ts';

void t.test('a deleted simulated pod keeps its old containers if a snapshot restore brings it back', async (t) => {
  const { server, create, get, condition, reasons, dataDir } = await startNode(t);
  const readinessProbe = { httpGet: { port: 80 }, periodSeconds: 1 };
  create('a', { containers: [{ name: 'c', image: 'app', readinessProbe }] });
  await eventually('the pod is ready', () => condition('a', 'Ready') === 'True');
  const before = get('a') as Pod;
  const log = join(dataDir, 'logs', 'pods', `default_a_${before.metadata?.uid}`, 'c', '0.log');
  const logFile = (): Promise<number | undefined> =>
    stat(log).then(
      ({ birthtimeMs }) => birthtimeMs,
      () => undefined,
    );
  await eventually('it has a log', async () => (await logFile()) !== undefined);
  const firstLog = await logFile();
  const told = reasons().length;
  // the kubelet sees the deletion and the re-creation before it has stopped the containers
  server.store.delete(pods, 'default', 'a', { gracePeriodSeconds: 0 });
  server.store.create(pods, 'default', before);
  await eventually('it has a new log', async () => ![undefined, firstLog].includes(await logFile()));
  create('b');
  await eventually('another pod runs', () => get('b')?.status?.phase === 'Running');
  t.strictSame(get('a')?.status, before.status, 'the pod keeps its IP, start time and readiness');
  t.not(get('b')?.status?.podIP, before.status?.podIP);
  const created = (): number =>
    reasons()
      .slice(told)
      .filter((reason) => reason === 'Created').length;
  await eventually('the events are recorded', () => created() > 0);
  t.equal(created(), 1, 'only the other pod has a new container');
});

void t.test('a kubelet does not delete a pod that a restore brought back during its clean-up', async (t) => {
  const { server, create, get, condition } = await startNode(t);
  create('a');
  await eventually('the pod is ready', () => condition('a', 'Ready') === 'True');
  const before = get('a') as Pod;
  const gone = t.capture(PodWorkers.prototype, 'gone', Reflect.get(PodWorkers.prototype, 'gone'));
  const set = t.capture(PodWorkers.prototype, 'set', Reflect.get(PodWorkers.prototype, 'set'));
  let releases = 0;
  t.capture(PodActions.prototype, 'releaseVolumes', async () => {
    if (releases++ > 0) return;
    set(); // drops the earlier calls
    server.store.delete(pods, 'default', 'a', { gracePeriodSeconds: 0 });
    server.store.create(pods, 'default', before);
    await eventually('the kubelet has seen the restore', () => gone().length > 0);
  });
  const asked = server.requests.length;
  server.store.delete(pods, 'default', 'a', { gracePeriodSeconds: 1 });
  let sets = 0;
  const deletes = (): string[] => server.requests.slice(asked).filter((line) => line.startsWith('DELETE'));
  // `set` gets the restored pod from the watch, and again after the clean-up
  await eventually('the clean-up has ended', () => {
    if (releases > 0) sets += set().filter(({ args: [pod] }) => !pod.metadata?.deletionTimestamp).length;
    return sets >= 2 || deletes().length > 0;
  });
  t.strictSame(deletes(), []);
});
