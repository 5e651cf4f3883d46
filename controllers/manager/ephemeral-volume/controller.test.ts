import t from 'tap';
import type { PersistentVolumeClaim } from '../../../api/types/core-v1.ts';
import { events, persistentVolumeClaims, pods } from '../../../client/resources.ts';
import { eventually } from '../../../testing/eventually.ts';
import { startCluster } from '../testing/cluster.ts';

void t.test('an ephemeral volume gets a claim that its pod owns, and a deleted claim is recreated', async (t) => {
  const { list, create, client } = await startCluster(t, {
    controllers: ['ephemeral-volume-controller'],
    leaderElect: false,
  });
  const claims = (): PersistentVolumeClaim[] => list<PersistentVolumeClaim>(persistentVolumeClaims);
  create(persistentVolumeClaims, { metadata: { name: 'p-taken' }, spec: { volumeName: 'other' } });
  const template = { metadata: { labels: { app: 'p' } }, spec: { resources: { requests: { storage: '1Gi' } } } };
  const ephemeral = { volumeClaimTemplate: template };
  const volumes = ['scratch', 'taken'].map((name) => ({ name, ephemeral }));
  const pod = create(pods, { metadata: { name: 'p' }, spec: { volumes } });
  const scratch = () => claims().find(({ metadata }) => metadata?.name === 'p-scratch');
  await eventually('the claim is there', () => scratch() !== undefined);
  t.hasStrict(scratch(), {
    metadata: { labels: { app: 'p' }, ownerReferences: [{ kind: 'Pod', uid: pod.metadata?.uid, controller: true }] },
    spec: template.spec,
  });
  t.hasStrict(
    claims().find(({ metadata }) => metadata?.name === 'p-taken'),
    { spec: { volumeName: 'other' } },
  );
  const { uid } = scratch()?.metadata ?? {};
  await client.resource(persistentVolumeClaims).delete('p-scratch', 'default');
  await eventually('the claim is recreated', () => scratch() !== undefined && scratch()?.metadata?.uid !== uid);
});

void t.test('a pod gets a warning if someone else creates its claim first', async (t) => {
  const { list, create, server } = await startCluster(t, {
    controllers: ['ephemeral-volume-controller'],
    leaderElect: false,
  });
  server.intercept = (method, path) => {
    if (method === 'POST' && path.endsWith('/persistentvolumeclaims'))
      create(persistentVolumeClaims, { metadata: { name: 'p-scratch' }, spec: {} });
    return undefined;
  };
  const volumes = [{ name: 'scratch', ephemeral: { volumeClaimTemplate: { spec: {} } } }];
  create(pods, { metadata: { name: 'p' }, spec: { volumes } });
  await eventually('there is an event', () => list(events).length > 0);
  t.hasStrict(list(events)[0], { type: 'Warning', reason: 'FailedBinding' });
});
