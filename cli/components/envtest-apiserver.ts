import { randomUUID } from 'node:crypto';
import { hostPort } from '../../base/net/host-port.ts';
import { deleteByUid } from '../../client/delete-by-uid.ts';
import { createKubeClient } from '../../client/kube-client.ts';
import { pods } from '../../client/resources.ts';
import type { ControllerFactory } from '../../controllers/manager/controller-context.ts';
import { startControllerManager, type ControllerFactories } from '../../controllers/manager/controller-manager.ts';
import { garbageCollectorController } from '../../controllers/manager/garbage-collector/controller.ts';
import { namespaceController } from '../../controllers/manager/namespace/controller.ts';
import { podGroupProtectionController } from '../../controllers/manager/pod-group-protection/controller.ts';
import { reconciler } from '../../controllers/manager/reconciler.ts';
import {
  claimProtectionController,
  classProtectionController,
  volumeProtectionController,
} from '../../controllers/manager/storage-protection/controller.ts';
import type { ApiserverSettings } from '../apiserver/read-flags.ts';
import { runApiserver } from './apiserver.ts';

/** Finishes the deletion of pods that have a node, because there is no kubelet to do it. */
const deletedPodController: ControllerFactory = (context) =>
  reconciler(context, {
    name: 'deleted_pods',
    for: pods,
    only: ({ metadata }) => (metadata?.deletionGracePeriodSeconds ?? 0) > 0,
    reconcile: (pod) => deleteByUid(context.client.resource(pods), pod, { gracePeriodSeconds: 0 }),
  });

/**
 * These controllers only finish deletions. The protection controllers remove the finalizers that the API server adds.
 */
const factories: ControllerFactories = {
  'garbage-collector-controller': garbageCollectorController,
  'namespace-controller': namespaceController,
  'persistentvolumeclaim-protection-controller': claimProtectionController,
  'persistentvolume-protection-controller': volumeProtectionController,
  'volumeattributesclass-protection-controller': classProtectionController,
  'podgroup-protection-controller': podGroupProtectionController,
  'deleted-pod-controller': deletedPodController,
};

/** The `kube-apiserver` of `kuorum envtest --controllers`: an API server with controllers in its process. */
export function runEnvtestApiserver(settings: ApiserverSettings): Promise<void> {
  const token = randomUUID();
  return runApiserver(settings, {
    tokenLine: `${token},system:kube-controller-manager,envtest,system:masters`,
    start(bindAddress = '0.0.0.0', port, log) {
      const host = ['0.0.0.0', '::'].includes(bindAddress) ? '127.0.0.1' : bindAddress;
      // skip TLS verification: the server is this very process, and envtest does not give us the CA certificate
      const client = createKubeClient({
        servers: [`https://${hostPort(host, port)}`],
        token,
        insecureSkipTlsVerify: true,
      });
      const manager = startControllerManager({ client, factories, identity: 'envtest', leaderElect: false, log });
      return { name: 'controllers', stop: () => manager.stop().then(() => client.close()) };
    },
  });
}
