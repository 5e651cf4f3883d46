import { readFileSync } from 'node:fs';
import { dirname, isAbsolute, join } from 'node:path';
import { yamlText } from '../../base/text/yaml-text.ts';
import type { Log } from '../../base/log.ts';
import { ConfigurationError } from '../../node/kubelet/configuration/field-kinds.ts';
import { defaultSettings, type KubeletSettings } from '../../node/kubelet/configuration/fields.ts';
import { readConfiguration } from '../../node/kubelet/configuration/read-configuration.ts';
import { thresholdsOf } from '../../node/kubelet/eviction/thresholds.ts';
import { UserError, messageOf } from '../../base/user-error.ts';
import type { FlagValues } from '../flags/flags.ts';

type SettingName = keyof KubeletSettings;

/** The fields of the --config file that a flag can override, each with its flag. */
const flagOf: Partial<Record<SettingName, string>> = {
  address: 'address',
  port: 'port',
  tlsCertFile: 'tls-cert-file',
  tlsPrivateKeyFile: 'tls-private-key-file',
  'authentication.x509.clientCAFile': 'client-ca-file',
  rotateCertificates: 'rotate-certificates',
  serverTLSBootstrap: 'rotate-server-certificates',
  containerRuntimeEndpoint: 'container-runtime-endpoint',
  nodeStatusUpdateFrequency: 'node-status-update-frequency',
  podCIDR: 'pod-cidr',
  clusterDomain: 'cluster-domain',
  clusterDNS: 'cluster-dns',
  allowedUnsafeSysctls: 'allowed-unsafe-sysctls',
  staticPodPath: 'pod-manifest-path',
};
const paths: readonly SettingName[] = [
  'tlsCertFile',
  'tlsPrivateKeyFile',
  'authentication.x509.clientCAFile',
  'staticPodPath',
];

function valueOf(values: FlagValues, flag: string, like: unknown): unknown {
  if (typeof like === 'number') return values.number(flag);
  if (typeof like === 'boolean') return values.boolean(flag);
  return Array.isArray(like) ? values.list(flag) : values.text(flag);
}

/** Merges the --config file with the flags. A flag's default applies only if the file does not set the field. */
export function kubeletSettings(values: FlagValues, log: Log): KubeletSettings {
  const path = values.optional('config');
  try {
    const { settings, given, ignored } =
      path === undefined
        ? { settings: defaultSettings, given: new Set<string>(), ignored: [] }
        : readConfiguration(yamlText(readFileSync(path)));
    if (ignored.length > 0) log.info({ fields: ignored }, 'these fields of the configuration have no effect here');
    const merged: Record<string, unknown> = { ...settings };
    for (const name of paths) {
      const file = String(merged[name]);
      if (file !== '' && !isAbsolute(file)) merged[name] = join(dirname(path ?? ''), file);
    }
    for (const [name, flag] of Object.entries(flagOf)) {
      if (values.isGiven(flag) || !given.has(name)) merged[name] = valueOf(values, flag, merged[name]);
    }
    const result = merged as unknown as KubeletSettings;
    thresholdsOf(result);
    if (result.serverTLSBootstrap && result.tlsCertFile)
      log.warn({}, 'serverTLSBootstrap has no effect with tlsCertFile');
    return result;
  } catch (error) {
    if (path === undefined || error instanceof UserError) throw error;
    const isWrong = error instanceof ConfigurationError;
    throw new UserError(`--config ${path}${isWrong ? '' : ' cannot be read'}: ${messageOf(error)}`, 1, {
      cause: error,
    });
  }
}
