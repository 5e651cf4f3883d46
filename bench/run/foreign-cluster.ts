/** Benchmarks a cluster that we did not start. The run works in a new namespace, and must leave no objects behind. */
import { parseQuantity, unitsOf } from '../../api/meta/quantity.ts';
import type { SelfSubjectAccessReview } from '../../api/types/authorization-v1.ts';
import { unlessAborted, untilAborted } from '../../base/abort.ts';
import { sleep, systemClock } from '../../base/clock.ts';
import { messageOf } from '../../base/message-of.ts';
import { UserError } from '../../base/user-error.ts';
import { isForbidden, isNotFound } from '../../client/api-errors.ts';
import { configMaps, namespaces, pods, resourcePath, resourceQuotas } from '../../client/resources.ts';
import type { ClientConfig, KubeClient } from '../../client/types.ts';
import { phaseCount } from '../load/measure.ts';
import { numberText } from '../report/bench-result.ts';
import { objectsMax, type ApiWorkload } from '../workloads/api-workloads.ts';
import type { BenchRun } from './bench-run.ts';
import { createNamespace, newNamespaceName, warnOfThrottling, withClient } from './measure-clusters.ts';

const deletionMsMax = 180_000;
/** How long an interrupted run waits for the namespace's deletion. The cluster finishes the deletion without us. */
const interruptedMsMax = 10_000;
const pollMs = 250;
const reviewPath = '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews';

const neededVerbs = {
  namespaces: ['create', 'get', 'delete'],
  configmaps: ['create', 'get', 'list'],
  pods: ['create', 'watch'],
};

/** Returns the permissions that the benchmark needs and the user lacks, such as `delete namespaces`. */
async function missingPermissions(client: KubeClient, namespace: string, signal: AbortSignal): Promise<string[]> {
  const missing: string[] = [];
  for (const [resource, verbs] of Object.entries(neededVerbs)) {
    for (const verb of verbs) {
      // the API server authorizes `get` and `delete` of a Namespace object as requests inside that namespace
      const place = resource !== 'namespaces' ? { namespace } : verb === 'create' ? {} : { namespace, name: namespace };
      const spec = { resourceAttributes: { verb, resource, ...place } };
      const review = { apiVersion: 'authorization.k8s.io/v1', kind: 'SelfSubjectAccessReview', spec };
      const { status } = await client.request<SelfSubjectAccessReview>('POST', reviewPath, review, signal);
      if (status?.allowed !== true) missing.push(`${verb} ${resource}`);
    }
  }
  return missing;
}

/**
 * Rejects if admission would block the namespace's deletion, or if its ResourceQuota is too small for the run.
 * Neither can be checked before the namespace exists.
 */
async function checkNamespace(client: KubeClient, namespace: string, rounds: number): Promise<void> {
  await client.request('DELETE', `${resourcePath(namespaces, '', namespace)}?dryRun=All`);
  const { items } = await client
    .resource(resourceQuotas)
    .list({ namespace })
    .catch((error: unknown) => (isForbidden(error) ? { items: [] } : Promise.reject(error as Error)));
  for (const [resource, needed] of Object.entries(objectsMax(phaseCount(rounds)))) {
    for (const { metadata, spec } of items.filter((quota) => !quota.spec?.scopes && !quota.spec?.scopeSelector)) {
      const hard = spec?.hard?.[resource] ?? spec?.hard?.[`count/${resource}`];
      if (hard !== undefined && unitsOf(parseQuantity(hard)) < needed)
        throw new Error(
          `its ResourceQuota ${metadata?.name} allows ${hard} ${resource}, and the run needs ${numberText(needed)}`,
        );
    }
  }
}

async function deleteNamespace(client: KubeClient, name: string, signal: AbortSignal): Promise<void> {
  const resource = client.resource(namespaces);
  // delete the pods and ConfigMaps too, in case the namespace cannot be deleted or no namespace controller runs
  const empty = (): Promise<unknown> =>
    Promise.allSettled([pods, configMaps].map((ref) => client.request('DELETE', resourcePath(ref, name))));
  try {
    await resource.delete(name);
  } finally {
    await empty();
  }
  const isThere = (): Promise<boolean> =>
    resource.get(name).then(
      () => true,
      (error: unknown) => !isNotFound(error),
    );
  while (await isThere()) await sleep(pollMs, systemClock, signal);
}

/** Gives up after `deletionMsMax`, or `interruptedMsMax` after `interrupt` aborts. */
async function deleteInTime(client: KubeClient, name: string, interrupt: AbortSignal): Promise<void> {
  const deadline = new AbortController();
  const { signal } = deadline;
  const giveUpAfter = (ms: number): Promise<void> =>
    sleep(ms, systemClock, signal).then(
      () => deadline.abort(new Error(`its deletion did not finish within ${ms / 1000} s`)),
      () => {},
    );
  void giveUpAfter(deletionMsMax);
  void untilAborted(interrupt).then(() => giveUpAfter(interruptedMsMax));
  await unlessAborted(deleteNamespace(client.scoped!(signal), name, signal), signal).finally(() => deadline.abort());
}

/** Checks the user's permissions, and creates no objects. Returns a function that measures the cluster. */
export async function prepareForeignCluster(
  run: BenchRun,
  config: ClientConfig,
  image: string,
  workloads: readonly ApiWorkload[],
): Promise<() => Promise<void>> {
  const { signal, progress, rounds } = run.settings;
  const namespace = newNamespaceName();
  const side = { api: 'kubernetes', target: config.servers[0]! } as const;
  const missing = await withClient(config, (client) => missingPermissions(client, namespace, signal)).catch(
    (error: unknown) => {
      throw new UserError(`cannot check your permissions at ${side.target}: ${messageOf(error)}`, 1, { cause: error });
    },
  );
  if (missing.length > 0)
    throw new UserError(`nothing was written to ${side.target}: you may not ${missing.join(', ')}`);
  const target = { config, namespace, image, throttle: { untilMs: 0, count: 0 }, usage: () => Promise.resolve({}) };
  return () =>
    withClient(config, async (client) => {
      await createNamespace(client, namespace);
      progress(`writing in the namespace ${namespace}`);
      try {
        const error = await checkNamespace(client, namespace, rounds).then(() => undefined, messageOf);
        if (error === undefined) await run.measureForeign(workloads, target, side);
        else
          run.add(workloads[0]!, side, {
            rounds: [],
            error: `no load was sent to the namespace ${namespace}: ${error}`,
          });
      } finally {
        warnOfThrottling(run, target, side);
        progress(`deleting the namespace ${namespace}`);
        await deleteInTime(client, namespace, signal).catch((error: unknown) =>
          run.leave(`the namespace ${namespace}`, error),
        );
      }
    });
}
