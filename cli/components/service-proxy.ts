import { throwUserError } from '../../base/user-error.ts';
import type { FlagValues } from '../flags/flags.ts';
import { componentLog } from '../log-format.ts';
import { serveHealth } from '../../node/proxy/health-servers.ts';
import { clientOf } from './client-of.ts';
import { exitOnUncaughtError, runUntilSignal } from '../../cluster/process.ts';
import { foreignProxyFlags } from './foreign-proxy-flags.ts';
import { noteIgnored } from './note-ignored.ts';
import { proxySettings } from './proxy-settings.ts';

/** `kuorum proxy` */
export async function runProxy(values: FlagValues): Promise<void> {
  const log = componentLog('proxy', values);
  if (values.boolean('cleanup')) {
    const { removeRules } = await import('../../node/proxy/choose-backend.ts');
    await removeRules(log);
    return;
  }
  if (values.boolean('init-only')) return;
  const { kubeconfig, healthAddress, metricsAddress, ignored, ...settings } = proxySettings(values);
  const { startServiceProxy } = await import('../../node/proxy/service-proxy.ts');
  exitOnUncaughtError(log);
  noteIgnored(foreignProxyFlags, values, log);
  if (ignored.length > 0)
    log.info(
      { fields: ignored },
      'ignoring unsupported fields of the --config file, and flags that the file overrides',
    );
  const client = clientOf(kubeconfig, 'kuorum-proxy');
  const { installedMode } = await import('../../node/proxy/choose-backend.ts');
  const { ProxyMetrics, serveMetrics } = await import('../../node/proxy/proxy-metrics.ts');
  const metrics = new ProxyMetrics();
  const mode = settings.mode ?? installedMode();
  const endMetrics =
    metricsAddress === '' ? undefined : await serveMetrics(metricsAddress, metrics, () => mode).catch(throwUserError);
  const proxy = startServiceProxy({ client, ...settings, metrics, log });
  const health =
    healthAddress === '' ? undefined : await serveHealth(healthAddress, proxy.started).catch(throwUserError);
  const parts = [
    { name: 'client', stop: () => client.close() },
    { name: 'Service proxy', stop: () => proxy.stop() },
    ...(endMetrics === undefined ? [] : [{ name: 'metrics', stop: () => Promise.resolve(endMetrics()) }]),
    ...(health === undefined ? [] : [{ name: 'health', stop: () => Promise.resolve(health()) }]),
  ];
  await runUntilSignal(parts, log);
}
