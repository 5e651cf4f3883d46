import { messageOf } from '../../../base/message-of.ts';
import { alarmBehind } from '../../../client/store-alarms.ts';
import { sleep, systemClock } from '../../../base/clock.ts';
import { isRefusedWrite } from '../../../client/api-errors.ts';
import { serviceAccounts } from '../../../client/resources.ts';
import { ApiError, type KubeClient } from '../../../client/types.ts';
import type { ReportProgress } from '../../members/set-aside.ts';
import type { Layout } from '../../state/layout/layout.ts';
import { hasNodeNetwork } from '../../state/layout/node-network.ts';
import { createIfMissing } from './create-if-missing.ts';
import { ensureDefaultStorageClass } from './default-storage-class.ts';
import { ensureDnsService } from './dns-service.ts';
import { ensureMonitoringService } from './monitoring-service.ts';
import { ensureServiceProxyRights } from './service-proxy-rights.ts';

const timeoutMs = 120_000;
const pauseMs = 1_000;

/** True if admission or an alarm refuses the request, or if a stored object cannot be decrypted. */
const isRefused = (error: unknown): boolean =>
  isRefusedWrite(error) ||
  alarmBehind(messageOf(error)) !== undefined ||
  /unable to (decode|transform) key/.test(messageOf(error));

const mayWorkLater = (error: unknown): boolean =>
  error instanceof ApiError && (error.code === 0 || error.code >= 500) && !isRefused(error);

/**
 * Retries a step while the API server is unreachable or answers 5xx: a slow machine can be overloaded in a cluster's
 * first seconds.
 */
export async function untilAnswered<T>(step: () => Promise<T>, clock = systemClock): Promise<T> {
  const endMs = clock.monotonicMs() + timeoutMs;
  for (;;) {
    try {
      return await step();
    } catch (error) {
      if (!mayWorkLater(error) || clock.monotonicMs() > endMs) throw error;
      await sleep(pauseMs, clock);
    }
  }
}

/**
 * Runs a step that uses the API, and only warns if it is refused. The user needs a running cluster to remove the cause.
 */
export const unlessRefused = (what: string, step: () => Promise<void>, say: ReportProgress): Promise<void> =>
  untilAnswered(step).catch((error: unknown) => {
    if (!isRefused(error)) throw error;
    const cause = alarmBehind(messageOf(error))?.text ?? messageOf(error);
    say(
      `Warning: cannot ${what}: ${cause}. The cluster runs without this change. Remove the cause, then run \`kuorum up\` again`,
    );
  });

/** Pods in the namespace `default` are refused until this account exists, so we do not wait for its controller. */
async function ensureFirstServiceAccount(client: KubeClient): Promise<void> {
  await createIfMissing(client.resource(serviceAccounts), { metadata: { name: 'default', namespace: 'default' } });
}

/** Creates the objects that every cluster begins with, unless they exist already. */
export async function ensureFirstObjects(
  client: KubeClient,
  layout: Layout,
  isNew: boolean,
  say: ReportProgress,
): Promise<void> {
  const steps = [
    ...(layout.nodes.length > 0 ? [() => ensureDefaultStorageClass(client)] : []),
    ...(isNew ? [() => ensureFirstServiceAccount(client)] : []),
    ...(layout.config.nodes.count > 0 ? [() => ensureDnsService(client, layout)] : []),
    ...(hasNodeNetwork(layout)
      ? [() => ensureServiceProxyRights(client), () => ensureMonitoringService(client, layout)]
      : []),
  ];
  await Promise.all(steps.map((step) => unlessRefused("write one of the cluster's own objects", step, say)));
}
