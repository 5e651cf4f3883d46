import { sleep, systemClock } from '../../base/clock.ts';
import { messageOf } from '../../base/message-of.ts';
import { nameSuffix } from '../../base/random.ts';
import { UserError } from '../../base/user-error.ts';
import { createKubeClient } from '../../client/kube-client.ts';
import { namespaces, serviceAccounts } from '../../client/resources.ts';
import { ApiError } from '../../client/types.ts';
import type { KubeClient } from '../../client/types.ts';
import type { Side } from '../report/bench-result.ts';
import type { ApiTarget } from '../targets/api-target.ts';
import type { ApiWorkload } from '../workloads/api-workloads.ts';
import type { BenchRun } from './bench-run.ts';

const deletionMsMax = 180_000;
const pollMs = 250;

async function deleteNamespace(client: KubeClient, name: string): Promise<void> {
  const isThere = (): Promise<boolean> =>
    client
      .resource(namespaces)
      .get(name)
      .then(
        () => true,
        (error: unknown) => !(error instanceof ApiError && error.code === 404),
      );
  await client.resource(namespaces).delete(name);
  const deadline = systemClock.monotonicMs() + deletionMsMax;
  while (await isThere()) {
    if (systemClock.monotonicMs() > deadline)
      throw new Error(`it is still terminating after ${deletionMsMax / 1000} s`);
    await sleep(pollMs);
  }
}

/** Measures a cluster in a new namespace. It deletes the namespace unless the cluster is temporary, which `side.replicas` shows. */
export async function measureApi(
  run: BenchRun,
  cluster: Omit<ApiTarget, 'namespace'>,
  side: Side,
  workloads: readonly ApiWorkload[],
): Promise<void> {
  const namespace = `kuorum-bench-${nameSuffix(8)}`;
  const isTemporary = side.replicas !== undefined;
  const client = createKubeClient({ ...cluster.config, userAgent: 'kuorum-bench' });
  try {
    await client
      .resource(namespaces)
      .create({ metadata: { name: namespace } })
      .catch((error: unknown) => {
        throw new UserError(`cannot create a namespace: ${messageOf(error)}`, 1, { cause: error });
      });
    if (!isTemporary) run.settings.progress(`writing in the namespace ${namespace}`);
    try {
      // pods need it, and the controller that creates it may be slower than we are
      await Promise.allSettled([client.resource(serviceAccounts).create({ metadata: { name: 'default' } }, namespace)]);
      for (const workload of workloads) await run.measure(workload, { ...cluster, namespace }, side);
    } finally {
      if (!isTemporary) {
        run.settings.progress(`deleting the namespace ${namespace}`);
        await deleteNamespace(client, namespace).catch((error: unknown) =>
          run.leave(`the namespace ${namespace}`, error),
        );
      }
    }
  } finally {
    await client.close();
  }
}
