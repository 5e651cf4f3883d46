import { mock } from 'node:test';
import t from 'tap';
import { systemClock } from '../../../base/clock.ts';
import { seededRandom } from '../../../base/random.ts';
import { pods } from '../../../client/resources.ts';
import { eventually } from '../../../testing/eventually.ts';
import { startNode } from '../testing/node.ts';
import { KubeletActivity } from './activity.ts';
import { kubeletMetrics, probeMetrics } from './kubelet-metrics.ts';

void t.test('a container’s exit is counted once', (t) => {
  const activity = new KubeletActivity(systemClock);
  const statusWith = (state: object) => ({
    initContainerStatuses: [{ name: 'c', image: '', imageID: '', ready: false, restartCount: 0, state }],
  });
  const ended = statusWith({ terminated: { exitCode: 139, reason: 'Error' } });
  activity.reported(statusWith({ running: {} }), ended);
  activity.reported(ended, ended);
  t.strictSame(activity.terminations.samples, [
    [{ container_type: 'init_container', exit_code: '139', reason: 'Error' }, 1],
  ]);
  t.end();
});

void t.test('a probe that outlasts its pod leaves no counter', async (t) => {
  const activity = new KubeletActivity(systemClock);
  const run = activity.watchProbes(() => Promise.resolve({ success: true, output: '' }));
  const target = { pod: { metadata: { uid: 'u' } }, container: { name: 'c' }, containerId: '1', podIp: '' };
  const probing = run({}, target, 'readiness');
  activity.probes.delete('u');
  await probing;
  t.equal(activity.probes.size, 0);
});

void t.test('a claim that several pods mount has one series', (t) => {
  const podWith = (name: string, namespace: string) => ({
    podRef: { name, namespace, uid: name },
    startTime: '',
    containers: [],
    volume: [{ name: 'v', time: '', usedBytes: 7, pvcRef: { name: 'data', namespace } }],
  });
  const summary = {
    node: { nodeName: 'n', startTime: '' },
    pods: [podWith('a', 'x'), podWith('b', 'x'), podWith('c', 'y')],
  };
  const activity = new KubeletActivity(systemClock);
  const text = kubeletMetrics({ nodeName: 'n', activity, pods: [], summary });
  t.strictSame(text.match(/(?<=^kubelet_volume_stats_used_bytes).*/gm), [
    '{namespace="x",persistentvolumeclaim="data"} 7',
    '{namespace="y",persistentvolumeclaim="data"} 7',
  ]);
  t.end();
});

for (const seed of [1, 2]) {
  void t.test(`only the pods that exist have probe metrics, seed ${seed}`, async (t) => {
    const random = seededRandom(seed);
    const spy = mock.method(KubeletActivity.prototype, 'watchProbes');
    const node = await startNode(t);
    const activity = spy.mock.calls[0]?.this as KubeletActivity;
    spy.mock.restore();
    const readinessProbe = { exec: { command: ['true'] }, periodSeconds: 1 };
    const names = ['a', 'b', 'c', 'd', 'e'];
    const probed = (): string[] => names.filter((name) => probeMetrics(activity).includes(`pod="${name}"`));
    for (const name of names) node.create(name, { containers: [{ name: 'c', image: 'app', readinessProbe }] });
    await eventually('all pods are probed', () => probed().length === names.length);
    while (names.length > 0) {
      const [name = ''] = names.splice(random.below(names.length), 1);
      node.server.store.delete(pods, 'default', name, { gracePeriodSeconds: random.below(2) });
      await eventually('its series are gone', () => !probeMetrics(activity).includes(`pod="${name}"`));
      t.strictSame(probed(), names);
    }
  });
}
