import { sleep, systemClock } from '../../../base/clock.ts';
import { ApiError, type KubeClient } from '../../../client/types.ts';
import type { Layout } from '../../state/layout/layout.ts';
import { hasNodeNetwork } from '../../state/layout/node-network.ts';
import { ensureDefaultStorageClass } from './default-storage-class.ts';
import { ensureDnsService } from './dns-service.ts';
import { ensureFirstServiceAccount } from './first-service-account.ts';
import { ensureMonitoringService } from './monitoring-service.ts';
import { ensureServiceProxyRights } from './service-proxy-rights.ts';

const timeoutMs = 120_000;
const pauseMs = 1_000;

const mayWorkLater = (error: unknown): boolean => error instanceof ApiError && (error.code === 0 || error.code >= 500);

/**
 * Retries a step while the API server is unreachable or answers 5xx: a slow machine can be overloaded in a cluster's
 * first seconds.
 */
export async function untilAnswered(step: () => Promise<void>, clock = systemClock): Promise<void> {
  const endMs = clock.monotonicMs() + timeoutMs;
  for (;;) {
    try {
      await step();
      return;
    } catch (error) {
      if (!mayWorkLater(error) || clock.monotonicMs() > endMs) throw error;
      await sleep(pauseMs, clock);
    }
  }
}

/** Creates the objects that every cluster begins with, unless they exist already. */
export async function ensureFirstObjects(client: KubeClient, layout: Layout, isNew: boolean): Promise<void> {
  const steps = [
    ...(layout.nodes.length > 0 ? [() => ensureDefaultStorageClass(client)] : []),
    ...(isNew ? [() => ensureFirstServiceAccount(client)] : []),
    ...(layout.config.nodes.count > 0 ? [() => ensureDnsService(client, layout)] : []),
    ...(hasNodeNetwork(layout)
      ? [() => ensureServiceProxyRights(client), () => ensureMonitoringService(client, layout)]
      : []),
  ];
  await Promise.all(steps.map((step) => untilAnswered(step)));
}
