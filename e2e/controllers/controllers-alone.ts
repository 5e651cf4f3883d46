import type { Test } from 'tap';
import type { Pod } from '../../api/types/core-v1.ts';
import { isNotFound } from '../../client/api-errors.ts';
import { pods } from '../../client/resources.ts';
import { eventually } from '../../testing/eventually.ts';
import type { KubeClient, KubeObject, ResourceRef } from '../../client/types.ts';
import { startControllerManager } from '../../controllers/manager/controller-manager.ts';
import { startTestServer, testLog } from '../../testing/api-server.ts';

/** a long leader lease, so that it does not expire on a busy machine. No standby is waiting to take over */
const timing = { leaseDurationMs: 120_000, renewDeadlineMs: 90_000, retryPeriodMs: 500 };

/** Starts an API server and the controllers, which run as system:kube-controller-manager. No scheduler or node runs. */
export async function startControllersAlone(test: Test) {
  const { ca, kubeClient, stop } = await startTestServer();
  test.teardown(stop);
  const admin = await kubeClient();
  const manager = startControllerManager({
    client: await kubeClient('CN=system:kube-controller-manager'),
    identity: 'm1',
    log: testLog,
    ...timing,
    settings: { rootCa: ca.cert },
  });
  test.teardown(() => manager.stop());
  await eventually('the controller manager is the leader', () => manager.isLeader());
  const list = async <T extends KubeObject>(ref: ResourceRef<T>, namespace = 'default'): Promise<T[]> =>
    (await admin.resource<T>(ref).list({ namespace })).items;
  const exists = async (ref: ResourceRef, name: string, namespace = 'default'): Promise<boolean> => {
    try {
      await admin.resource(ref).get(name, ref.namespaced ? namespace : '');
      return true;
    } catch (error) {
      if (isNotFound(error)) return false;
      throw error;
    }
  };
  return { admin, list, exists, runPods: () => runPods(admin) };
}

async function runPod(admin: KubeClient, pod: Pod, podIP: string): Promise<void> {
  const resource = admin.resource(pods);
  const { name = '', namespace } = pod.metadata ?? {};
  if (pod.metadata?.deletionTimestamp) {
    await resource.delete(name, namespace, { gracePeriodSeconds: 0 });
    return;
  }
  if (pod.status?.phase === 'Running') return;
  if (!pod.spec?.nodeName) {
    const target = { apiVersion: 'v1', kind: 'Node', name: 'n1' };
    const binding = { apiVersion: 'v1', kind: 'Binding', metadata: { name }, target };
    await resource.createSubresource(name, 'binding', binding, namespace);
  }
  const conditions = [{ type: 'Ready', status: 'True', lastTransitionTime: '2026-01-01T00:00:00Z' }];
  const status = { phase: 'Running', podIP, podIPs: [{ ip: podIP }], conditions };
  await resource.patch(name, 'merge', { status }, namespace, 'status');
}

/** Stands in for the scheduler and the kubelet. Skips pods that are deleted in the meantime. */
async function runPods(admin: KubeClient): Promise<void> {
  const { items } = await admin.resource(pods).list({ namespace: 'default' });
  for (const [i, pod] of items.entries()) {
    await runPod(admin, pod, `10.1.0.${i + 1}`).catch((error: unknown) => {
      if (!isNotFound(error)) throw error;
    });
  }
}
