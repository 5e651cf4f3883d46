import { messageOf } from '../../base/message-of.ts';
import { nameSuffix } from '../../base/random.ts';
import { UserError } from '../../base/user-error.ts';
import { createKubeClient } from '../../client/kube-client.ts';
import { namespaces, serviceAccounts } from '../../client/resources.ts';
import type { ClientConfig, KubeClient } from '../../client/types.ts';
import { numberText, sideName, type Side } from '../report/bench-result.ts';
import { withTemporaryCluster, type ApiTarget } from '../targets/api-target.ts';
import type { ApiWorkload } from '../workloads/api-workloads.ts';
import type { BenchRun } from './bench-run.ts';
import { measureTemporary } from './measure-temporary.ts';

export const newNamespaceName = (): string => `kuorum-bench-${nameSuffix(8)}`;

export async function withClient<T>(config: ClientConfig, use: (client: KubeClient) => Promise<T>): Promise<T> {
  const client = createKubeClient({ ...config, userAgent: 'kuorum-bench' });
  try {
    return await use(client);
  } finally {
    await client.close();
  }
}

export async function createNamespace(client: KubeClient, name: string): Promise<void> {
  await client
    .resource(namespaces)
    .create({ metadata: { name } })
    .catch((error: unknown) => {
      throw new UserError(`cannot create a namespace: ${messageOf(error)}`, 1, { cause: error });
    });
  // pods need the default service account, and the controller that creates it may be slower than we are
  await Promise.allSettled([client.resource(serviceAccounts).create({ metadata: { name: 'default' } }, name)]);
}

export function warnOfThrottling(run: BenchRun, { throttle }: ApiTarget, side: Side): void {
  if (throttle.count === 0) return;
  const count = numberText(throttle.count);
  run.warn(
    `${sideName(side)} answered ${count} requests with 429. The load paused for Retry-After, and the figures include the pauses.`,
  );
}

/** Starts a cluster for each replica count in `sizes`, and measures the clusters in turn. */
export async function measureOwnClusters(
  run: BenchRun,
  sizes: readonly number[],
  image: string,
  workloads: readonly ApiWorkload[],
): Promise<void> {
  const { signal, progress } = run.settings;
  const sides = sizes.map((replicas): Side => ({ api: 'kubernetes', target: 'kuorum', replicas }));
  const withStarted = (side: Side, use: (target: ApiTarget) => Promise<void>): Promise<void> => {
    progress(`starting a temporary cluster: ${sideName(side)}, simulated containers`);
    return withTemporaryCluster(side.replicas!, signal, async (cluster) => {
      const target = { ...cluster, image, namespace: newNamespaceName(), throttle: { untilMs: 0, count: 0 } };
      await withClient(cluster.config, (client) => createNamespace(client, target.namespace));
      await use(target);
      warnOfThrottling(run, target, side);
    });
  };
  await measureTemporary(run, { sides, withStarted, subjectOf: (target) => Promise.resolve(target) }, workloads);
}
