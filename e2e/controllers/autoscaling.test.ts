import t from 'tap';
import type { Deployment } from '../../api/types/apps-v1.ts';
import type { HorizontalPodAutoscaler } from '../../api/types/autoscaling-v2.ts';
import type { Pod } from '../../api/types/core-v1.ts';
import { deployments, horizontalPodAutoscalers, pods } from '../../client/resources.ts';
import { eventually } from '../../testing/eventually.ts';
import type { KubeObject } from '../../client/types.ts';
import { startOneProcess } from '../testing/one-process.ts';

t.setTimeout(300_000); // only catches a hang; busy machines are slow

const containers = [{ name: 'web', image: 'web', resources: { requests: { cpu: '100m' } } }];
const labels = { app: 'web' };
const web = {
  metadata: { name: 'web', annotations: { 'kuorum.dev/load': 'cpu=300m' } },
  spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: { containers } } },
} as Deployment;

const replicas = { type: 'integer' };
const definition = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'shops.example.com' },
  spec: {
    group: 'example.com',
    scope: 'Namespaced',
    names: { plural: 'shops', singular: 'shop', kind: 'Shop' },
    versions: [
      {
        name: 'v1',
        served: true,
        storage: true,
        schema: {
          openAPIV3Schema: {
            type: 'object',
            properties: {
              spec: { type: 'object', properties: { replicas } },
              status: { type: 'object', properties: { replicas, selector: { type: 'string' } } },
            },
          },
        },
        subresources: {
          status: {},
          scale: {
            specReplicasPath: '.spec.replicas',
            statusReplicasPath: '.status.replicas',
            labelSelectorPath: '.status.selector',
          },
        },
      },
    ],
  },
};

void t.test('autoscalers follow the load of simulated pods', async (t) => {
  const autoscaling = { syncPeriodMs: 200, downscaleStabilizationMs: 1000 };
  const { admin } = await startOneProcess(t, 1, { autoscaling });
  const scaleOf = async (): Promise<number | undefined> =>
    (await admin.resource(deployments).get('web', 'default')).spec?.replicas;

  await t.test('a Deployment scales up, and down again', async (t) => {
    await admin.resource(deployments).create(web, 'default');
    await admin.request('POST', '/apis/autoscaling/v1/namespaces/default/horizontalpodautoscalers', {
      metadata: { name: 'web' },
      spec: {
        scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' },
        maxReplicas: 10,
        targetCPUUtilizationPercentage: 50,
      },
    });
    await eventually('six pods share the load', async () => {
      const { status } = await admin.resource(horizontalPodAutoscalers).get('web', 'default');
      const [metric] = status?.currentMetrics ?? [];
      return (await scaleOf()) === 6 && metric?.resource?.current.averageUtilization === 50;
    });
    await admin
      .resource(deployments)
      .patch('web', 'merge', { metadata: { annotations: { 'kuorum.dev/load': null } } }, 'default');
    await eventually('the Deployment has one replica', async () => (await scaleOf()) === 1);
    t.pass();
  });

  await t.test('a custom resource with a scale subresource scales up', async (t) => {
    await admin.request('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', definition);
    const path = '/apis/example.com/v1/namespaces/default/shops';
    await eventually('the resource is served', () =>
      admin.request('GET', path).then(
        () => true,
        () => false,
      ),
    );
    const shop = { apiVersion: 'example.com/v1', kind: 'Shop', metadata: { name: 'corner' }, spec: { replicas: 1 } };
    const created = await admin.request<KubeObject>('POST', path, shop);
    await admin.request('PUT', `${path}/corner/status`, { ...created, status: { replicas: 1, selector: 'app=shop' } });
    const pod = {
      metadata: { name: 'shop', labels: { app: 'shop' }, annotations: { 'kuorum.dev/simulate': 'cpu=150m' } },
      spec: { containers },
    } as Pod;
    await admin.resource(pods).create(pod, 'default');
    const target = { type: 'AverageValue', averageValue: '50m' };
    const autoscaler: HorizontalPodAutoscaler = {
      metadata: { name: 'corner' },
      spec: {
        scaleTargetRef: { apiVersion: 'example.com/v1', kind: 'Shop', name: 'corner' },
        maxReplicas: 10,
        metrics: [{ type: 'Resource', resource: { name: 'cpu', target } }],
      },
    };
    await admin.resource(horizontalPodAutoscalers).create(autoscaler, 'default');
    await eventually('the Shop has three replicas', async () => {
      const { spec } = await admin.request<typeof shop>('GET', `${path}/corner`);
      return spec.replicas === 3;
    });
    t.pass();
  });
});
