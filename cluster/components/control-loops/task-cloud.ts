import { linkedAbort } from '../../../base/abort.ts';
import { sleep, systemClock } from '../../../base/clock.ts';
import { familyItems } from '../../../base/net/ip-block.ts';
import { messageOf } from '../../../base/message-of.ts';
import { systemRandom } from '../../../base/random.ts';
import { Backoff } from '../../../client/backoff.ts';
import { startCloud, type Cloud } from '../../../controllers/cloud/cloud-controllers.ts';
import { loadProvider } from '../../../controllers/cloud/load-provider.ts';
import { localProvider } from '../../../controllers/cloud/local/local-provider.ts';
import { catchStrayErrors } from '../../../controllers/cloud/provider-call.ts';
import type { ProviderFactory } from '../../../controllers/cloud/provider.ts';
import { controllerFactories, runControllers } from '../../../controllers/manager/controller-manager.ts';
import type { ControllersOptions } from '../../../controllers/manager/controller-manager.ts';
import { PortRequests } from '../../../node/ports/port-requests.ts';
import type { CloudTask } from './task.ts';

const retryBounds = { baseMs: 2000, maxMs: 60_000 };

const localFactory =
  ({ apiPort, portsSocket }: CloudTask): ProviderFactory =>
  (context) =>
    localProvider({
      ...context,
      apiPort,
      ...(portsSocket !== undefined && { openPorts: (onLost) => new PortRequests(portsSocket, onLost) }),
    });

/** Starts the cloud provider of a cluster that `kuorum up` created. A failure is only logged. */
async function maybeStartCloud(task: CloudTask, { client, log }: ControllersOptions): Promise<Cloud | undefined> {
  const { clusterName, clusterCidr, provider: file } = task;
  const settings = { clusterCidrs: familyItems(clusterCidr) };
  try {
    const provider = file === undefined ? localFactory(task) : await loadProvider(file);
    return await startCloud({ provider, client, clusterName, settings, log });
  } catch (error) {
    log.error(
      { error: messageOf(error) },
      'the cloud provider failed to start, so load balancers and cloud nodes stay pending; retrying',
    );
    return undefined;
  }
}

/** Retries the provider's start until `signal` aborts, and runs the other controllers meanwhile. */
async function runUntilCloudStarts(
  task: CloudTask,
  options: ControllersOptions,
  signal: AbortSignal,
): Promise<Cloud | undefined> {
  const { controller: meanwhile, unlink } = linkedAbort([signal]);
  const backoff = new Backoff(retryBounds, systemRandom);
  let cloud: Cloud | undefined;
  const retry = async (): Promise<void> => {
    while (cloud === undefined) {
      await sleep(backoff.nextMs(), systemClock, signal).catch(() => {});
      if (signal.aborted) return;
      cloud = await maybeStartCloud(task, options);
    }
    meanwhile.abort(new Error('the cloud provider has started'));
  };
  await Promise.all([retry(), runControllers(options, meanwhile.signal)]).finally(unlink);
  return cloud;
}

/** Runs the controllers, with those of the cloud provider, until `signal` aborts. */
export async function runWithCloud(
  task: CloudTask | undefined,
  options: ControllersOptions,
  signal: AbortSignal,
): Promise<void> {
  const file = task?.provider;
  // the other controllers share this thread, and must outlive a provider's mistakes
  if (file !== undefined)
    catchStrayErrors((error) => options.log.error({ file, error }, 'the cloud provider did not handle an error'));
  const cloud = task && ((await maybeStartCloud(task, options)) ?? (await runUntilCloudStarts(task, options, signal)));
  const factories = { ...controllerFactories, ...cloud?.factories };
  try {
    if (!signal.aborted) await runControllers({ ...options, factories }, signal);
  } finally {
    await cloud?.stop();
  }
}
