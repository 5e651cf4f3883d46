import { servedMinors, type ServedMinor } from '../../api/schema/features.ts';
import { isIP } from 'node:net';
import type { ApiServerOptions } from '../../apiserver/server.ts';
import { readRuntimeConfig } from '../../apiserver/registry/runtime-config.ts';
import { silentLog, type Log } from '../../base/log.ts';
import { UserError } from '../../base/user-error.ts';
import { type FlagValues, invalidArgument } from '../flags/flags.ts';
import { readPem, readPemOf, type PemContent } from '../flags/read-pem.ts';
import { authenticationFrom } from './authentication-settings.ts';
import { authorizationFrom } from './authorization-settings.ts';
import { admissionFrom } from './admission-settings.ts';
import { auditFrom } from './audit-settings.ts';
import { clientCertificate } from './client-certificate.ts';
import { egressFrom } from './egress-settings.ts';
import { readFeatureGates } from './feature-gates.ts';
import type { AdmitKeys } from '../../cluster/process.ts';
import { encryptionFrom } from './encryption-settings.ts';
import type { ApiserverSettings } from './read-flags.ts';

const optionalPem = (values: FlagValues, flag: string, content: PemContent = 'certificate'): string | undefined => {
  const path = values.optional(flag);
  return path === undefined ? undefined : readPemOf(content, flag, path);
};

function etcdTlsFrom(values: FlagValues, log: Log): ApiServerOptions['etcdTls'] {
  const ca = optionalPem(values, 'etcd-cafile');
  if (ca === undefined && values.list('etcd-servers').some((url) => url.startsWith('https:'))) {
    throw new UserError('https:// in --etcd-servers needs --etcd-cafile');
  }
  if (ca === undefined) return undefined;
  return { ca, ...clientCertificate(values, { cert: 'etcd-certfile', key: 'etcd-keyfile' }, log, ca) };
}

function checkIssuers(issuers: readonly string[]): void {
  for (const [index, issuer] of issuers.entries()) {
    if (issuer === '') throw new UserError('service-account-issuer should not be an empty string');
    if (issuer.includes(':') && !URL.canParse(issuer)) {
      throw new UserError(`service-account-issuer "${issuer}" contained a ':' but was not a valid URL`);
    }
    if (issuers.indexOf(issuer) !== index) {
      throw new UserError(`service-account-issuer "${issuer}" is already specified`);
    }
  }
}

/** The range of --service-account-max-token-expiration. */
const expirationMs = { min: 3_600_000, max: 2 ** 32 * 1000 };

function serviceAccountsFrom(values: FlagValues): ApiServerOptions['serviceAccounts'] {
  const signingKey = optionalPem(values, 'service-account-signing-key-file', 'private key');
  const verifyKeys = values
    .list('service-account-key-file')
    .map((path) => readPemOf('public key', 'service-account-key-file', path));
  const maxMs = values.number('service-account-max-token-expiration');
  const jwksUri = values.optional('service-account-jwks-uri');
  const issuers = values.list('service-account-issuer');
  checkIssuers(issuers);
  if (jwksUri !== undefined && !jwksUri.startsWith('https:')) {
    throw new UserError(`service-account-jwks-uri requires https scheme, parsed as: ${jwksUri}`);
  }
  if (maxMs !== 0 && (maxMs < expirationMs.min || maxMs > expirationMs.max)) {
    throw new UserError('the service-account-max-token-expiration must be between 1 hour and 2^32 seconds');
  }
  if (signingKey === undefined && verifyKeys.length === 0) return undefined;
  return {
    ...(signingKey !== undefined && { signingKey }),
    verifyKeys,
    issuers,
    maxSeconds: Math.floor(maxMs / 1000),
    extends: values.boolean('service-account-extend-token-expiration'),
    lookup: values.boolean('service-account-lookup'),
    ...(jwksUri !== undefined && { jwksUri }),
  };
}

const portMax = 65_535;

function portsFrom(text: string): ApiServerOptions['serviceNodePorts'] {
  const [, from = '', sign = '', to = ''] = /^(\d+)(?:([-+])(\d+))?$/.exec(text.trim()) ?? [];
  const first = Number(from);
  const last = sign === '' ? first : sign === '+' ? first + Number(to) : Number(to);
  if (from === '' || last < first || first < 1 || last > portMax) {
    throw invalidArgument('service-node-port-range', text, 'a range such as 30000-32767 is expected');
  }
  return { first, last };
}

function directivesFrom(directives: readonly string[]): string | undefined {
  const isKnown = (each: string): boolean => /^(max-age=\d+|includeSubDomains|preload)$/.test(each);
  if (!directives.every(isKnown)) {
    throw new UserError(
      '--strict-transport-security-directives invalid, allowed values: max-age=expireTime, includeSubDomains, preload. see https://tools.ietf.org/html/rfc6797#section-6.1 for more information',
    );
  }
  return directives.length === 0 ? undefined : directives.join('; ');
}

function kubeletClientFrom(values: FlagValues, log: Log): ApiServerOptions['kubeletClient'] {
  const flags = { cert: 'kubelet-client-certificate', key: 'kubelet-client-key', ca: 'kubelet-certificate-authority' };
  return {
    ...clientCertificate(values, flags, log),
    preferredAddressTypes: values.list('kubelet-preferred-address-types'),
    port: values.number('kubelet-port'),
    timeoutMs: values.number('kubelet-timeout'),
  };
}

const goawayChanceMax = 0.02;

function goawayChanceFrom(text: string): number {
  const chance = Number(text);
  if (text === '' || !(chance >= 0 && chance <= goawayChanceMax)) {
    throw new UserError(`--goaway-chance can not be less than 0 or greater than ${goawayChanceMax}`);
  }
  return chance;
}

/** Parses --emulated-version: `1.36` or `kube=1.36`, as in kube-apiserver. */
function emulatedMinorFrom([text, ...others]: readonly string[]): ServedMinor | undefined {
  if (text === undefined) return undefined;
  const found = servedMinors.find((minor) => [`1.${minor}`, `kube=1.${minor}`].includes(text.trim()));
  if (found !== undefined && others.length === 0) return found;
  const known = servedMinors.map((minor) => `1.${minor}`).join(' and ');
  throw new UserError(`--emulated-version=${[text, ...others].join()}: the supported versions are ${known}`);
}

function checkAddress(values: FlagValues, flag: string): string | undefined {
  const address = values.optional(flag);
  if (address !== undefined && isIP(address) === 0) {
    throw invalidArgument(flag, address, `failed to parse IP: "${address}"`);
  }
  return address;
}

/**
 * Reads all settings of `kuorum apiserver` except TLS and logging. If a flag is invalid, throws a UserError naming it.
 */
export function serverSettings(
  { values, given }: ApiserverSettings,
  log: Log = silentLog,
  admitKeys?: AdmitKeys,
): Omit<ApiServerOptions, 'tls' | 'log'> {
  const tokenFile = values.optional('token-auth-file');
  const egress = egressFrom(values);
  return {
    etcdServers: values.list('etcd-servers'),
    etcdTls: etcdTlsFrom(values, log),
    etcdPrefix: values.text('etcd-prefix'),
    encryption: encryptionFrom(values, log, admitKeys),
    bindAddress: checkAddress(values, 'bind-address'),
    securePort: values.number('secure-port'),
    streamsPerConnection: values.number('http2-max-streams-per-connection') || undefined,
    advertiseAddress: checkAddress(values, 'advertise-address'),
    clientCa: optionalPem(values, 'client-ca-file'),
    serviceClusterIpRange: values.text('service-cluster-ip-range'),
    serviceNodePorts: portsFrom(values.text('service-node-port-range')),
    tokenFile: tokenFile === undefined ? undefined : { name: tokenFile, text: readPem('token-auth-file', tokenFile) },
    serviceAccounts: serviceAccountsFrom(values),
    ...authorizationFrom(values, given, log),
    ...authenticationFrom(values, given, egress, log),
    admission: admissionFrom(values, log),
    audit: auditFrom(values, egress, log),
    egress,
    proxyClient: clientCertificate(values, { cert: 'proxy-client-cert-file', key: 'proxy-client-key-file' }, log),
    forwardsAggregatedRedirects: !values.boolean('aggregator-reject-forwarding-redirect'),
    externalHostname: values.optional('external-hostname'),
    strictTransportSecurity: directivesFrom(values.list('strict-transport-security-directives')),
    kubeletClient: kubeletClientFrom(values, log),
    limits: {
      readsMax: values.number('max-requests-inflight'),
      changesMax: values.number('max-mutating-requests-inflight'),
      fairness: values.boolean('enable-priority-and-fairness'),
    },
    requestTimeoutMs: values.number('request-timeout'),
    watchSecondsMin: values.number('min-request-timeout'),
    goawayChance: goawayChanceFrom(values.text('goaway-chance')),
    shutdownDelayMs: values.number('shutdown-delay-duration'),
    eventTtlSeconds: Math.ceil(values.number('event-ttl') / 1000),
    runtimeConfig: readRuntimeConfig(values.list('runtime-config')),
    featureGates: readFeatureGates(values.list('feature-gates')).chosen,
    emulatedMinor: emulatedMinorFrom(values.list('emulated-version')),
    ...(given.has('api-audiences') && { audiences: values.list('api-audiences') }),
  };
}
