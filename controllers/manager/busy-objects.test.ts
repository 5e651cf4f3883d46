import t from 'tap';
import type { Test } from 'tap';
import { ifFound } from '../../client/api-errors.ts';
import {
  cronJobs,
  deployments,
  horizontalPodAutoscalers,
  jobs,
  namespaces,
  nodes,
  persistentVolumeClaims,
  podDisruptionBudgets,
  pods,
  replicaSets,
  resourceQuotas,
  serviceAccounts,
} from '../../client/resources.ts';
import type { KubeClient, KubeObject, ResourceRef } from '../../client/types.ts';
import { startTestServer, testLog } from '../../testing/api-server.ts';
import { eventually } from '../../testing/eventually.ts';
import { startControllerManager } from './controller-manager.ts';
import { template, web } from './testing/cluster.ts';

/** Starts a controller. Before and after each of its writes, another client patches the object `busy`. */
async function start<B extends KubeObject>(test: Test, controller: string, busyRef: ResourceRef<B>) {
  const server = await startTestServer();
  const client = await server.kubeClient();
  const busy = client.resource(busyRef);
  const namespace = busyRef.namespaced ? 'default' : '';
  let writes = 0;
  const touch = () =>
    ifFound(busy.patch('busy', 'merge', { metadata: { annotations: { writes: String(writes++) } } }, namespace));
  const disturbed =
    <A extends unknown[], R>(write: (...args: A) => Promise<R>) =>
    async (...args: A) => {
      await touch();
      const result = await write(...args);
      await touch();
      return result;
    };
  const resource: KubeClient['resource'] = <T extends KubeObject>(ref: ResourceRef) => {
    const own = client.resource<T>(ref);
    if (ref !== busyRef) return own;
    own.patch = disturbed(own.patch.bind(own));
    own.update = disturbed(own.update.bind(own));
    own.updateStatus = disturbed(own.updateStatus.bind(own));
    return own;
  };
  const manager = startControllerManager({
    client: { ...client, resource, scoped: undefined },
    identity: 'm1',
    leaderElect: false,
    controllers: [controller],
    settings: { nodeMonitorPeriodMs: 50, nodeMonitorGraceMs: 100 },
    log: testLog,
  });
  test.teardown(async () => {
    await manager.stop();
    await server.stop();
  });
  return { client, busy, find: () => ifFound(busy.get('busy', namespace)) };
}

const metadata = { name: 'busy', labels: { app: 'web' } };

void t.test('a constantly updated namespace is deleted', async (test) => {
  const { busy, find } = await start(test, 'namespace-controller', namespaces);
  await busy.create({ metadata });
  await busy.delete('busy');
  await test.resolves(eventually('it is gone', async () => !(await find())));
});

void t.test('a constantly updated claim is deleted', async (test) => {
  const { busy, find } = await start(test, 'persistentvolumeclaim-protection-controller', persistentVolumeClaims);
  await busy.create(
    { metadata, spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1' } } } },
    'default',
  );
  await busy.delete('busy', 'default');
  await test.resolves(eventually('it is gone', async () => !(await find())));
});

void t.test('a constantly updated pod is adopted', async (test) => {
  const { client, busy, find } = await start(test, 'replicaset-controller', pods);
  await client.resource(serviceAccounts).create({ metadata: { name: 'web' } }, 'default');
  await busy.create({ metadata, spec: { ...template('web').spec, serviceAccountName: 'web' } }, 'default');
  const spec = { replicas: 2, selector: { matchLabels: metadata.labels }, template: template('web') };
  await client.resource(replicaSets).create({ metadata, spec }, 'default');
  await test.resolves(eventually('it has an owner', async () => Boolean((await find())?.metadata?.ownerReferences)));
});

void t.test('a constantly updated node without heartbeats is tainted', async (test) => {
  const { busy, find } = await start(test, 'node-lifecycle-controller', nodes);
  await busy.create({ metadata, status: { conditions: [{ type: 'Ready', status: 'True' }] } });
  const isTainted = async () => ((await find())?.spec?.taints ?? []).some(({ key }) => key.endsWith('/unreachable'));
  await test.resolves(eventually('it is tainted', isTainted));
});

void t.test('a constantly updated Deployment gets its revision and its status', async (test) => {
  const { busy, find } = await start(test, 'deployment-controller', deployments);
  await busy.create({ metadata, spec: web(1).spec }, 'default');
  await eventually('it has a status', async () => (await find())?.status?.unavailableReplicas === 1);
  test.equal((await find())?.metadata?.annotations?.['deployment.kubernetes.io/revision'], '1');
});

const jobSpec = { completions: 0, template: { spec: { ...template('web').spec, restartPolicy: 'Never' } } };
const deletedJob = { apiVersion: 'batch/v1', kind: 'Job', name: 'gone', namespace: 'default', uid: 'gone' };

void t.test('a constantly updated Job completes', async (test) => {
  const { busy, find } = await start(test, 'job-controller', jobs);
  await busy.create({ metadata, spec: jobSpec }, 'default');
  await test.resolves(eventually('it is complete', async () => Boolean((await find())?.status?.completionTime)));
});

void t.test('a constantly updated CronJob forgets a deleted Job', async (test) => {
  const { client, busy, find } = await start(test, 'cronjob-controller', cronJobs);
  await busy.create({ metadata, spec: { schedule: '@yearly', jobTemplate: { spec: jobSpec } } }, 'default');
  const path = '/apis/batch/v1/namespaces/default/cronjobs/busy/status';
  await client.request('PUT', path, { ...(await find()), status: { active: [deletedJob] } });
  await test.resolves(eventually('no Job is active', async () => !(await find())?.status?.active));
});

void t.test('a constantly updated PodDisruptionBudget gets its status', async (test) => {
  const { busy, find } = await start(test, 'disruption-controller', podDisruptionBudgets);
  await busy.create({ metadata, spec: { minAvailable: 1, selector: {} } }, 'default');
  await test.resolves(eventually('it has a status', async () => (await find())?.status?.desiredHealthy === 1));
});

void t.test('a constantly updated HorizontalPodAutoscaler gets its status', async (test) => {
  const { busy, find } = await start(test, 'horizontal-pod-autoscaler-controller', horizontalPodAutoscalers);
  const scaleTargetRef = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'missing' };
  await busy.create({ metadata, spec: { scaleTargetRef, maxReplicas: 2 } }, 'default');
  await test.resolves(eventually('it has a status', async () => Boolean((await find())?.status?.conditions)));
});

void t.test('a constantly updated ResourceQuota gets its status', async (test) => {
  const { busy, find } = await start(test, 'resourcequota-controller', resourceQuotas);
  await busy.create({ metadata, spec: { hard: { pods: '2' } } }, 'default');
  await test.resolves(eventually('it has a status', async () => (await find())?.status?.used?.['pods'] === '0'));
});
