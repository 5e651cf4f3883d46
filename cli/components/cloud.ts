import { resolve } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { messageOf } from '../../base/message-of.ts';
import { startCloud } from '../../controllers/cloud/cloud-controllers.ts';
import { loadProvider } from '../../controllers/cloud/load-provider.ts';
import { catchStrayErrors } from '../../controllers/cloud/provider-call.ts';
import { providerChecks } from '../../controllers/cloud/provider-conformance.ts';
import type { ProviderFactory } from '../../controllers/cloud/provider.ts';
import { startControllerManager } from '../../controllers/manager/controller-manager.ts';
import { UserError } from '../../base/user-error.ts';
import type { FlagValues } from '../flags/flags.ts';
import { componentLog } from '../log-format.ts';
import { clientOf } from './client-of.ts';
import { electionFrom } from './election.ts';
import { foreignCloudFlags } from './foreign-cloud-flags.ts';
import { noteIgnored } from './note-ignored.ts';
import { rangeSource } from './node-ranges.ts';
import { exitOnUncaughtError, runUntilSignal } from '../../cluster/process.ts';

async function checkProvider(make: ProviderFactory, values: FlagValues): Promise<void> {
  const log = componentLog('cloud-controller-manager', values);
  const warn = (): void => {};
  let failures = 0;
  const fail = (title: string, problem: string): void => {
    failures++;
    process.stdout.write(`failed  ${title}\n${problem.replace(/^/gm, '        ')}\n`);
  };
  catchStrayErrors((text) => fail('handles the errors of its promises and timers', text));
  const provider = await make({ clusterName: values.text('cluster-name'), log, services: () => [], warn });
  for (const { title, run } of providerChecks(provider)) {
    await run().then(
      () => process.stdout.write(`ok      ${title}\n`),
      (error: unknown) => fail(title, messageOf(error)),
    );
  }
  await provider.stop?.();
  await setImmediate(); // Node.js reports unhandled rejections only between turns of the event loop
  if (failures > 0) throw new UserError(`${provider.name} failed the conformance checks`);
  process.exit(0); // exit even if the provider has left timers or connections open
}

/** `kuorum cloud-controller-manager` */
export async function runCloudControllerManager(values: FlagValues): Promise<void> {
  const provider = await loadProvider(resolve(values.text('cloud-provider')));
  if (values.boolean('check-provider')) return checkProvider(provider, values);
  const kubeconfig = values.optional('kubeconfig');
  if (kubeconfig === undefined) throw new UserError('--kubeconfig is required');
  const log = componentLog('cloud-controller-manager', values);
  exitOnUncaughtError(log);
  noteIgnored(foreignCloudFlags, values, log);
  const client = clientOf(kubeconfig, 'kuorum-cloud-controller-manager');
  const clusterCidrs = values.list('cluster-cidr');
  const source = rangeSource(values);
  const cloud = await startCloud({
    provider,
    client,
    clusterName: values.text('cluster-name'),
    settings: {
      nodeStatusPeriodMs: values.number('node-status-update-frequency'),
      nodeMonitorPeriodMs: values.number('node-monitor-period'),
      routePeriodMs: values.number('route-reconciliation-period'),
      clusterCidrs,
      takesNodeRanges: source === 'provider',
    },
    log,
  });
  const hasRoutes = clusterCidrs.length > 0 && values.boolean('configure-cloud-routes');
  const manager = startControllerManager({
    client,
    ...electionFrom(values),
    lease: values.text('leader-elect-resource-name'),
    factories: cloud.factories,
    ...(typeof source === 'object' && { settings: { nodeRanges: source.ranges } }),
    controllers: [...values.list('controllers'), ...(hasRoutes ? [] : ['-node-route-controller'])],
    log,
  });
  const stop = async (): Promise<void> => {
    await manager.stop();
    await cloud.stop();
  };
  await runUntilSignal(
    [
      { name: 'client', stop: () => client.close() },
      { name: 'controllers', stop },
    ],
    log,
  );
}
