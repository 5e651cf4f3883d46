import t from 'tap';
import { pods } from '../../client/resources.ts';
import { FakeStatus } from '../../client/testing/fake-store.ts';
import type { Pod } from '../../api/types/core-v1.ts';
import { disruptPod } from './disruption.ts';
import { startCluster } from './testing/cluster.ts';

void t.test(
  'disruptPod deletes a pod that has changed since it was read, but keeps a new pod with the same name',
  async (test) => {
    const { client, store, create, patch } = await startCluster(test, { controllers: [] });
    const find = (): Pod => store.get(pods, 'default', 'a');
    const known = create(pods, { metadata: { name: 'a', finalizers: ['test/keep'] }, status: { phase: 'Pending' } });
    patch(pods, 'a', { status: { phase: 'Running' } });
    const disruption = { reason: 'Test', message: 'ends', fail: false };
    await disruptPod(client.resource(pods), known, disruption, '2026-01-01T00:00:00Z');
    const { metadata, status } = find();
    test.ok(metadata?.deletionTimestamp);
    test.equal(status?.phase, 'Running');
    test.hasStrict(status?.conditions, [{ type: 'DisruptionTarget', reason: 'Test' }]);

    patch(pods, 'a', { metadata: { finalizers: [] } });
    create(pods, { metadata: { name: 'a' } });
    await disruptPod(client.resource(pods), known, disruption, '2026-01-01T00:00:00Z');
    test.notOk(find().metadata?.deletionTimestamp);
    test.notOk(find().status?.conditions);
  },
);

void t.test('disruptPod ignores an error about the uid of a replaced pod, and throws other refusals', async (test) => {
  const { client, server, create } = await startCluster(test, { controllers: [] });
  const pod = create(pods, { metadata: { name: 'fluid' } });
  const disruptWith = (status: FakeStatus): Promise<void> => {
    server.intercept = () => status;
    return disruptPod(client.resource(pods), pod, { reason: 'Test', fail: false }, '2026-01-01T00:00:00Z');
  };
  const invalid = (field: string) => new FakeStatus(422, 'Invalid', 'invalid', { name: 'fluid', causes: [{ field }] });
  await test.resolves(disruptWith(invalid('metadata.uid')), 'kube-apiserver refuses the patch of a replaced pod');
  await test.rejects(disruptWith(invalid('status.phase')), { code: 422 });
  await test.rejects(disruptWith(new FakeStatus(409, 'Conflict', 'a webhook protects "fluid"')), { code: 409 });
});
