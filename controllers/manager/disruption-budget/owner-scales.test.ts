import t from 'tap';
import { deployments, replicaSets, statefulSets } from '../../../client/resources.ts';
import type { KubeObject, ResourceRef } from '../../../client/types.ts';
import { controllerRef } from '../claim.ts';
import type { ControllerContext } from '../controller-context.ts';
import { FakeInformers } from '../testing/fake-informers.ts';
import { OwnerScales } from './owner-scales.ts';

void t.test('only a ReplicaSet takes the replica count of the Deployment that owns it', async (test) => {
  const informers = new FakeInformers();
  const context: Partial<ControllerContext> = { informers };
  const scales = new OwnerScales(context as ControllerContext);
  const deployment = { metadata: { name: 'd', uid: 'd' }, spec: { replicas: 1, template: {} } };
  const ownerReferences = [controllerRef(deployments, deployment)];
  const set = { metadata: { name: 's', uid: 's', ownerReferences }, spec: { replicas: 3 } };
  informers.set(deployments, deployment);
  const replicasAs = async (ref: ResourceRef): Promise<number | undefined> => {
    informers.set<KubeObject>(ref, set);
    const found = await scales.of([{ metadata: { ownerReferences: [controllerRef(ref, set)] } }]);
    return found.get('s')?.replicas;
  };
  test.equal(await replicasAs(replicaSets), 1);
  test.equal(await replicasAs(statefulSets), 3);
});
