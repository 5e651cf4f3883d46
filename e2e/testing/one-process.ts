import { join } from 'node:path';
import type { Test } from 'tap';
import { configMaps, serviceAccounts } from '../../client/resources.ts';
import { eventually } from '../../testing/eventually.ts';
import { startControllerManager } from '../../controllers/manager/controller-manager.ts';
import { autoscalerDefaults } from '../../controllers/manager/horizontal-pod-autoscaling/settings.ts';
import type { AutoscalerSettings } from '../../controllers/manager/horizontal-pod-autoscaling/settings.ts';
import { startScheduler } from '../../controllers/scheduler/scheduler.ts';
import { startKubelet } from '../../node/kubelet/kubelet.ts';
import { startTestServer, testLog } from '../../testing/api-server.ts';
import { newTokenKey } from '../../testing/certificates.ts';
import { temporaryFolder } from '../../testing/temporary-folder.ts';

/** Starts an in-memory API server, and the controllers, scheduler and kubelets, each with its own API credentials. */
export async function startOneProcess(
  test: Test,
  nodeCount: number,
  { autoscaling }: { readonly autoscaling?: Partial<AutoscalerSettings> } = {},
) {
  const { ca, kubeClient, kubeconfig, stop } = await startTestServer({
    serviceAccounts: { signingKey: newTokenKey() },
  });
  test.teardown(stop);
  const admin = await kubeClient();
  const manager = startControllerManager({
    client: await kubeClient('CN=system:kube-controller-manager'),
    identity: 'm',
    leaderElect: false,
    settings: { rootCa: ca.cert, autoscaling: { ...autoscalerDefaults, ...autoscaling } },
    log: testLog,
  });
  test.teardown(() => manager.stop());
  const scheduler = startScheduler({
    client: await kubeClient('CN=system:kube-scheduler'),
    identity: 's',
    leaderElect: false,
    log: testLog,
  });
  test.teardown(() => scheduler.stop());
  const dataDir = temporaryFolder(test);
  for (let i = 0; i < nodeCount; i++) {
    const kubelet = await startKubelet({
      client: await kubeClient(`O=system:nodes,CN=system:node:n${i}`),
      nodeName: `n${i}`,
      nodeIp: '127.0.0.1',
      runtimeEndpoint: 'embedded',
      podCidr: `10.77.${i}.0/24`,
      dataDir: join(dataDir, `n${i}`),
      capacity: { cpu: '4', memory: '8Gi' },
      log: testLog,
    });
    test.teardown(() => kubelet.stop());
  }
  const isFilled = async (): Promise<boolean> => {
    const accounts = await admin.resource(serviceAccounts).list({ namespace: 'default' });
    const maps = await admin.resource(configMaps).list({ namespace: 'default' });
    return accounts.items.length > 0 && maps.items.length > 0;
  };
  await eventually('the service account and the CA that pods need exist', isFilled);
  return { admin, ca: ca.cert, dataDir, kubeconfig: await kubeconfig() };
}
