import { familyItems } from '../../../base/net/ip-block.ts';
import type { Log } from '../../../base/log.ts';
import type { KubeClient } from '../../../client/types.ts';
import { startCloud } from '../../../controllers/cloud/cloud-controllers.ts';
import type { Cloud } from '../../../controllers/cloud/cloud-controllers.ts';
import { loadProvider } from '../../../controllers/cloud/load-provider.ts';
import { localProvider } from '../../../controllers/cloud/local/local-provider.ts';
import { catchStrayErrors } from '../../../controllers/cloud/provider-call.ts';
import type { ProviderFactory } from '../../../controllers/cloud/provider.ts';
import { PortRequests } from '../../../node/ports/port-requests.ts';
import type { CloudTask } from './task.ts';

const localFactory =
  ({ apiPort, portsSocket }: CloudTask): ProviderFactory =>
  (context) =>
    localProvider({
      ...context,
      apiPort,
      ...(portsSocket !== undefined && { openPorts: (onLost) => new PortRequests(portsSocket, onLost) }),
    });

/** Starts the cloud provider of a cluster that `kuorum up` created. */
export async function startTaskCloud(task: CloudTask, client: KubeClient, log: Log): Promise<Cloud> {
  const { clusterName, clusterCidr, provider: file } = task;
  // the other controllers share this thread, and must outlive a provider's mistakes
  if (file !== undefined)
    catchStrayErrors((error) => log.error({ file, error }, 'the cloud provider did not handle an error'));
  const provider = file === undefined ? localFactory(task) : await loadProvider(file);
  return startCloud({ provider, client, clusterName, settings: { clusterCidrs: familyItems(clusterCidr) }, log });
}
