import { Command, CommanderError } from 'commander';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { TokenFile } from '../../apiserver/authentication/token-file.ts';
import type { ApiServerOptions } from '../../apiserver/server.ts';
import { silentLog, type Log } from '../../base/log.ts';
import { UserError } from '../../base/user-error.ts';
import { withErrorPrefix } from '../../base/with-error-prefix.ts';
import type { Layout } from '../../cluster/files.ts';
import type { AdmitKeys, ComponentOptions, ComponentSettings, Flags } from '../../cluster/process.ts';
import { readApiserverFlags, type ApiserverSettings } from '../apiserver/read-flags.ts';
import { serverSettings } from '../apiserver/server-settings.ts';
import { controllerManagerFlags, schedulerFlags } from './component-flags.ts';
import type { Notice } from '../flags/foreign-flag.ts';
import { addFlags, type Flag, type FlagValues } from '../flags/flags.ts';
import { readSchedulerFile } from '../../controllers/scheduler/configuration/scheduler-file.ts';

/**
 * Reads the flags that cluster.yaml or `startCluster()` pass to a cluster's components.
 * It reuses the parsers of `kuorum apiserver` and the other standalone commands.
 */

/** Flags that users may not set, because the cluster chooses its own ports, addresses, folders and CAs. */
const reservedFlags: ReadonlySet<string> = new Set(
  (
    'etcd-servers etcd-cafile etcd-certfile etcd-keyfile etcd-prefix bind-address secure-port advertise-address ' +
    'tls-cert-file tls-private-key-file cert-dir client-ca-file service-cluster-ip-range help version'
  ).split(' '),
);
/** Flags that only `kuorum apiserver` applies, because a replica has its own TLS settings and log. */
const standaloneFlags = [
  'tls-min-version',
  'tls-cipher-suites',
  'tls-sni-cert-key',
  'v',
  'log-level',
  'logging-format',
];

const settable: Readonly<Record<string, ReadonlySet<string>>> = {
  'kube-controller-manager': new Set([
    'controllers',
    'cluster-signing-duration',
    'node-monitor-grace-period',
    'node-monitor-period',
  ]),
  'kube-scheduler': new Set(['scheduler-name', 'config']),
};

const argsOf = (flags: Flags): string[] =>
  Object.entries(flags).flatMap(([name, value]) =>
    (Array.isArray(value) ? (value as readonly string[]) : [value]).map((each) => `--${name}=${String(each)}`),
  );

/**
 * Returns the authorization modes to prepend to the user's. The cluster needs Node and RBAC, so they are added unless
 * the user lists them or passes `--authorization-config`.
 */
function ownAuthorizers(flags: Flags = {}): string[] {
  const given = [flags['authorization-mode'] ?? []]
    .flat()
    .join(',')
    .split(/[,\s]+/);
  return 'authorization-config' in flags ? [] : ['Node', 'RBAC'].filter((mode) => !given.includes(mode));
}

/**
 * Returns the cluster's API server settings as flags, so that a user's flag can override one part of a setting and keep
 * the rest.
 */
function ownFlags({ replicas, pkiDir, config }: Layout, { controllers, flags }: ComponentOptions): string[] {
  const file = (name: string): string => join(pkiDir, name);
  return argsOf({
    'etcd-servers': replicas.map(({ clientUrl }) => clientUrl),
    'etcd-cafile': file('etcd-ca.crt'),
    'authorization-mode': ownAuthorizers(flags?.['kube-apiserver']),
    'service-account-signing-key-file': file('sa.key'),
    'kubelet-client-certificate': file('apiserver-kubelet-client.crt'),
    'kubelet-client-key': file('apiserver-kubelet-client.key'),
    'kubelet-certificate-authority': file('ca.crt'),
    'feature-gates': config.apiServer.featureGates,
    'runtime-config': config.apiServer.runtimeConfig,
    ...(controllers === false && { 'disable-admission-plugins': 'ServiceAccount' }),
  });
}

function apiserverFlagsOf(layout: Layout, options: ComponentOptions): ApiserverSettings {
  const flags = options.flags?.['kube-apiserver'] ?? {};
  const taken = Object.keys(flags).find((name) => reservedFlags.has(name));
  if (taken !== undefined) throw new UserError(`the cluster itself sets --${taken} of kube-apiserver`);
  const fallbackTypes = '--kubelet-preferred-address-types=InternalIP,ExternalIP,Hostname';
  const settings = readApiserverFlags([...ownFlags(layout, options), ...argsOf(flags), fallbackTypes]);
  const ignored = standaloneFlags.filter((name) => settings.given.has(name)).map((name) => `--${name}`);
  if (ignored.length === 0) return settings;
  const text = 'these flags have no effect here, only with `kuorum apiserver`';
  return { ...settings, notices: [...settings.notices, { level: 'warn', fields: { flags: ignored }, text }] };
}

function apiserverOptions(
  layout: Layout,
  options: ComponentOptions,
  log: Log,
  admitKeys?: AdmitKeys,
): Partial<ApiServerOptions> {
  const own = ownFlags(layout, options);
  const settings = apiserverFlagsOf(layout, options);
  for (const { level, fields, text } of settings.notices) log[level](fields, text);
  const before: Readonly<Record<string, unknown>> = { ...serverSettings(readApiserverFlags(own), log) };
  const hasFlag = (prefix: string): boolean =>
    Object.keys(options.flags?.['kube-apiserver'] ?? {}).some((name) => name.replaceAll('_', '-').startsWith(prefix));
  const changed = Object.entries(serverSettings(settings, log, admitKeys)).filter(([name, value]) => {
    // these two settings contain functions, so they never compare equal
    if (name === 'egress') return hasFlag('egress-selector-config-file');
    if (name === 'kubeletClient') return hasFlag('kubelet-');
    // a cluster with an address enables bootstrap tokens, so the flag's default value is a change too
    if (name === 'bootstrapTokens') return hasFlag('enable-bootstrap-token-auth');
    return !isDeepStrictEqual(value, before[name]);
  });
  return Object.fromEntries(changed);
}

function valuesOf(component: keyof typeof settable, known: readonly Flag[], flags: Flags): FlagValues {
  const refused = Object.keys(flags).find((name) => settable[component]?.has(name) !== true);
  if (refused !== undefined) {
    const names = [...(settable[component] ?? [])].map((name) => `--${name}`).join(', ');
    throw new UserError(`--${refused} of ${component} cannot be set here; the supported flags are: ${names}`);
  }
  const command = new Command(component).exitOverride().configureOutput({ writeErr: () => {} });
  const read = addFlags(
    command,
    known.map((flag) => ({ ...flag, required: false })),
  );
  try {
    // these components take a list as one comma-separated value, not as a repeated flag
    const args = Object.entries(flags).map(([name, value]) => `--${name}=${[value].flat().join(',')}`);
    command.parse(args, { from: 'user' });
  } catch (error) {
    if (error instanceof CommanderError) throw new UserError(error.message, 1, { cause: error });
    throw error;
  }
  return read();
}

const noteOf = ({ fields, text }: Omit<Notice, 'level'>): string =>
  [`flags.kube-apiserver: ${text}`, Object.values(fields).flat().join(', ')].filter(Boolean).join(': ');

/**
 * Throws for unknown flags and controllers, but does not open the API server's files.
 * Returns a message for each flag that has no effect.
 */
export async function checkFlagNames(layout: Layout, options: ComponentOptions): Promise<string[]> {
  const { loops } = readClusterFlags(layout, { flags: { ...options.flags, 'kube-apiserver': undefined } }, silentLog);
  if (loops?.controllers) {
    const { controllerNames } = await import('../../controllers/manager/controller-manager.ts');
    const { chosenControllers } = await import('../../controllers/manager/controller-names.ts');
    chosenControllers(loops.controllers, controllerNames);
  }
  const notes = apiserverFlagsOf(layout, options).notices.map(noteOf);
  if (loops?.schedulerName && (loops.schedulerFile || layout.config.schedulerConfig))
    notes.push('flags.kube-scheduler: scheduler-name has no effect with a configuration file; set it in a profile');
  for (const component of ['kube-controller-manager', 'kube-scheduler'] as const) {
    if (options.controllers === false && Object.keys(options.flags?.[component] ?? {}).length > 0)
      notes.push(`flags.${component} has no effect with \`controllers: false\``);
  }
  return notes;
}

/**
 * Throws for unknown flags and invalid values. Works even if the cluster's files do not exist yet.
 * Returns a message for each flag that has no effect.
 */
export async function checkClusterFlags(layout: Layout, options: ComponentOptions): Promise<string[]> {
  const notes = await checkFlagNames(layout, options);
  const flags = options.flags?.['kube-apiserver'] ?? {};
  const own = argsOf({ 'etcd-servers': 'http://127.0.0.1:2379', 'authorization-mode': ownAuthorizers(flags) });
  // Skip flags that rely on the cluster's keys, which a new cluster lacks. Always skip --kubelet-client-*: the user may
  // set only the certificate or the key, and leave the other to the cluster.
  const skipped = existsSync(layout.pkiDir) ? /^--kubelet-client-/ : /^--(service-account|kubelet)-/;
  const userArgs = argsOf(flags).filter((arg) => !skipped.test(arg));
  const log: Log = { ...silentLog, warn: (fields, text) => void notes.push(noteOf({ fields, text })) };
  const { tokenFile, audit } = serverSettings(readApiserverFlags([...own, ...userArgs]), log);
  if (tokenFile) withErrorPrefix('--token-auth-file', () => new TokenFile(tokenFile.text, tokenFile.name, log));
  const exported =
    audit && (await import('../../cluster/cluster.ts')).exportSettingsOf(layout.config.otlp, process.env);
  if (exported?.kinds.includes('audit'))
    notes.push('flags.kube-apiserver: the --audit-* flags replace the audit log that Kuorum would export by OTLP');
  return notes;
}

export function readClusterFlags(
  layout: Layout,
  options: ComponentOptions,
  log: Log,
  admitKeys?: AdmitKeys,
): ComponentSettings {
  const { flags = {} } = options;
  const managed = valuesOf('kube-controller-manager', controllerManagerFlags, flags['kube-controller-manager'] ?? {});
  const scheduled = valuesOf('kube-scheduler', schedulerFlags, flags['kube-scheduler'] ?? {});
  const schedulerConfig = scheduled.optional('config');
  const given = <T>(name: string, key: string, value: T): Record<string, T> =>
    managed.isGiven(name) ? { [key]: value } : {};
  return {
    ...(flags['kube-apiserver'] && { apiServer: apiserverOptions(layout, options, log, admitKeys) }),
    loops: {
      ...(managed.isGiven('controllers') && { controllers: managed.list('controllers') }),
      ...(scheduled.isGiven('scheduler-name') && { schedulerName: scheduled.text('scheduler-name') }),
      ...(schedulerConfig !== undefined && { schedulerFile: readSchedulerFile(schedulerConfig, '--config') }),
      controllerSettings: {
        ...given(
          'cluster-signing-duration',
          'clusterSigningSeconds',
          managed.number('cluster-signing-duration') / 1000,
        ),
        ...given('node-monitor-grace-period', 'nodeMonitorGraceMs', managed.number('node-monitor-grace-period')),
        ...given('node-monitor-period', 'nodeMonitorPeriodMs', managed.number('node-monitor-period')),
      },
    },
  };
}
