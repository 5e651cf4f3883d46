import t from 'tap';
import type { PodDisruptionBudget } from '../../api/types/policy-v1.ts';
import type { ResourceClaim } from '../../api/types/resource-v1.ts';
import * as refs from '../../client/resources.ts';
import { eventually } from '../../testing/eventually.ts';
import type { KubeClient, KubeObject, ResourceRef } from '../../client/types.ts';
import { startControllersAlone } from './controllers-alone.ts';

const containers = [{ name: 'c', image: 'app' }];
const driver = 'gpus.example.com';

/** Defines a custom kind with a scale subresource, as operators do. */
async function defineRollouts(admin: KubeClient): Promise<ResourceRef> {
  const replicas = { type: 'object', properties: { replicas: { type: 'integer' } } };
  await admin.resource(refs.customResourceDefinitions).create({
    metadata: { name: 'rollouts.example.com' },
    spec: {
      group: 'example.com',
      scope: 'Namespaced',
      names: { kind: 'Rollout', plural: 'rollouts' },
      versions: [
        {
          name: 'v1',
          served: true,
          storage: true,
          schema: { openAPIV3Schema: { type: 'object', properties: { spec: replicas, status: replicas } } },
          subresources: { scale: { specReplicasPath: '.spec.replicas', statusReplicasPath: '.status.replicas' } },
        },
      ],
    },
  });
  return { group: 'example.com', version: 'v1', resource: 'rollouts', kind: 'Rollout', namespaced: true };
}

void t.test('a disruption budget reads the desired replicas of a custom resource', async (t) => {
  const { admin } = await startControllersAlone(t);
  const rollouts = admin.resource(await defineRollouts(admin));
  let owner: KubeObject | undefined;
  await eventually('the kind is served', async () => {
    owner = await rollouts
      .create({ metadata: { name: 'web' }, spec: { replicas: 4 } } as KubeObject, 'default')
      .catch(() => undefined);
    return owner !== undefined;
  });
  const reference = { apiVersion: 'example.com/v1', kind: 'Rollout', name: 'web', uid: owner?.metadata?.uid ?? '' };
  const metadata = { labels: { app: 'web' }, ownerReferences: [{ ...reference, controller: true }] };
  await admin.resource(refs.pods).create({ metadata: { ...metadata, name: 'web-1' }, spec: { containers } }, 'default');
  const budgets = admin.resource<PodDisruptionBudget>(refs.podDisruptionBudgets);
  const spec = { maxUnavailable: '50%', selector: { matchLabels: { app: 'web' } } };
  await budgets.create({ metadata: { name: 'web' }, spec }, 'default');
  const status = async () => (await budgets.get('web', 'default')).status;
  await eventually('the budget expects 4 pods', async () => (await status())?.expectedPods === 4);
  t.match(await status(), { desiredHealthy: 2, currentHealthy: 0, disruptionsAllowed: 0 });
});

void t.test('a pod gets its ResourceClaim from a template, and is evicted when its device is tainted', async (t) => {
  const { admin, list, exists } = await startControllersAlone(t);
  const claims = admin.resource<ResourceClaim>(refs.resourceClaims);
  const devices = { requests: [{ name: 'r', exactly: { deviceClassName: 'gpus' } }] };
  const template = { metadata: { name: 'gpu' }, spec: { spec: { devices } } };
  await admin.resource(refs.resourceClaimTemplates).create(template, 'default');
  const resourceClaims = [{ name: 'gpu', resourceClaimTemplateName: 'gpu' }];
  const pod = { metadata: { name: 'p' }, spec: { nodeName: 'n1', containers, resourceClaims } };
  await admin.resource(refs.pods).create(pod, 'default');
  await eventually('the claim is there', async () => (await list(refs.resourceClaims)).length === 1);
  const [{ metadata: { name = '' } = {} } = {}] = await list(refs.resourceClaims);

  // allocate the device, as the scheduler would
  const results = [{ request: 'r', driver, pool: 'n1', device: 'gpu-1' }];
  await claims.patch(name, 'merge', { status: { allocation: { devices: { results } } } }, 'default', 'status');
  const reserved = async () => (await claims.get(name, 'default')).status?.reservedFor?.[0]?.name;
  await eventually('the claim is reserved for the pod', async () => (await reserved()) === 'p');

  const taint = { key: 'broken', effect: 'NoExecute' };
  const rule = { metadata: { name: 'broken' }, spec: { deviceSelector: { driver, device: 'gpu-1' }, taint } };
  await admin.resource(refs.deviceTaintRules).create(rule);
  const evicted = async (): Promise<boolean> =>
    (await admin.resource(refs.pods).get('p', 'default')).metadata?.deletionTimestamp !== undefined;
  await eventually('the pod is evicted', evicted);
  await admin.resource(refs.pods).delete('p', 'default', { gracePeriodSeconds: 0 });
  await eventually('its claim is deleted, too', async () => !(await exists(refs.resourceClaims, name)));
});
