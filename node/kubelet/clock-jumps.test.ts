import t from 'tap';
import type { PodSpec } from '../../api/types/core-v1.ts';
import { seededRandom } from '../../base/random.ts';
import { jumpingClock } from '../../base/testing/jumping-clock.ts';
import { configMaps, pods } from '../../client/resources.ts';
import { eventually } from '../../testing/eventually.ts';
import { startNode } from './testing/node.ts';

const minuteMs = 60_000;
const container = { name: 'c', image: 'app' };
const simulate = (words: string) => ({ 'kuorum.dev/simulate': words });
const mounting: Partial<PodSpec> = {
  volumes: [{ name: 'v', configMap: { name: 'late' } }],
  containers: [{ ...container, volumeMounts: [{ name: 'v', mountPath: '/v' }] }],
};

for (const seed of [1, 2, 3, 4]) {
  void t.test(`a wall clock jump neither shortens nor extends the timers of pods, seed ${seed}`, async (t) => {
    const random = seededRandom(seed);
    const time = jumpingClock();
    const { server, create, get, phase, condition, reasons } = await startNode(t, { clock: time.clock });
    const restarts = (): number => get('crashes')?.status?.containerStatuses?.[0]?.restartCount ?? 0;
    const backsOff = (): boolean =>
      get('crashes')?.status?.containerStatuses?.[0]?.state?.waiting?.reason === 'CrashLoopBackOff';
    create('sleeps', { restartPolicy: 'Never' }, simulate('exit=0 after=60m'));
    create('limited', { activeDeadlineSeconds: 3600 });
    create('stubborn', { terminationGracePeriodSeconds: 3600 }, simulate('term=ignore'));
    create('crashes', {}, simulate('exit=1 after=0s'));
    create('mounts', mounting);
    const waiting = ['sleeps', 'limited', 'stubborn'];
    await eventually('the pods run', () => waiting.every((name) => phase(name) === 'Running'));
    server.store.delete(pods, 'default', 'stubborn', { gracePeriodSeconds: 3600 });
    await eventually('the mount retry and the grace period have begun', () =>
      ['FailedMount', 'Killing'].every((each) => reasons().includes(each)),
    );

    for (let round = 0; round < 4; round++) {
      await eventually('a container backs off', backsOff);
      const before = restarts();
      const name = `probed-${round}`;
      create(name, { containers: [{ ...container, readinessProbe: { httpGet: { port: 80 }, periodSeconds: 1 } }] });
      const byMs = time.jump(random);
      await eventually('a new pod gets ready', () => condition(name, 'Ready') === 'True');
      t.strictSame(waiting.map(phase), ['Running', 'Running', 'Running'], `no pod ends after a jump of ${byMs} ms`);
      time.pass(6 * minuteMs);
      await eventually('the back-off ends', () => restarts() > before);
    }

    server.store.create(configMaps, 'default', { metadata: { name: 'late' } });
    time.pass(40 * minuteMs);
    await eventually('the mount is tried again', () => phase('mounts') === 'Running');
    await eventually('the container of the pod "sleeps" exits', () => phase('sleeps') === 'Succeeded');
    await eventually('the deadline is enforced', () => get('limited')?.status?.reason === 'DeadlineExceeded');
    await eventually('the grace period ends', () => get('stubborn') === undefined);
  });
}

void t.test('a pod that succeeded in time stays Succeeded after its deadline', async (t) => {
  const time = jumpingClock();
  const node = await startNode(t, { clock: time.clock });
  const spec = { restartPolicy: 'Never', activeDeadlineSeconds: 3600 };
  node.create('quick', spec, simulate('exit=0 after=0s'));
  node.create('slow', spec, simulate('exit=0 after=600m'));
  await eventually('one pod has ended', () => node.phase('quick') === 'Succeeded' && node.phase('slow') === 'Running');
  await node.restart(async () => time.pass(120 * minuteMs));
  await eventually('the slow pod has missed its deadline', () => node.phase('slow') === 'Failed');
  await node.restart();
  t.equal(node.phase('quick'), 'Succeeded');
});
