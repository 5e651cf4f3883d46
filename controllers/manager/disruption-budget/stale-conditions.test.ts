import t from 'tap';
import type { Pod } from '../../../api/types/core-v1.ts';
import { pods } from '../../../client/resources.ts';
import { eventually } from '../../../testing/eventually.ts';
import { startCluster } from '../testing/cluster.ts';
import { staleFromMs } from './stale-conditions.ts';

const podOf = (reason: string, more: Pod = {}): Pod => ({
  metadata: { name: 'p', ...more.metadata },
  status: {
    conditions: [{ type: 'DisruptionTarget', status: 'True', reason, lastTransitionTime: '2026-01-01T00:00:00Z' }],
    ...more.status,
  },
});

void t.test('staleFromMs: a DisruptionTarget condition becomes stale after two minutes', (t) => {
  t.equal(staleFromMs(podOf('EvictionByEvictionAPI')), Date.parse('2026-01-01T00:02:00Z'));
  t.equal(staleFromMs(podOf('TerminationByKubelet')), undefined);
  t.equal(staleFromMs(podOf('x', { metadata: { deletionTimestamp: 'now' } })), undefined);
  t.equal(staleFromMs(podOf('x', { status: { phase: 'Failed' } })), undefined);
  t.equal(staleFromMs({}), undefined);
  t.end();
});

void t.test('a stale DisruptionTarget condition is set to False if the pod was never deleted', async (t) => {
  const { create, list } = await startCluster(t, { controllers: ['disruption-controller'], leaderElect: false });
  create(pods, podOf('EvictionByEvictionAPI', { metadata: { generation: 1 } }));
  await eventually('the condition is reset', () => list<Pod>(pods)[0]?.status?.conditions?.[0]?.status === 'False');
  t.equal(list<Pod>(pods)[0]?.status?.conditions?.[0]?.observedGeneration, 1);
});
