import { join } from 'node:path';
import { lookupTable } from '../../base/lookup-table.ts';
import { addressOf } from '../../base/net/host-port.ts';
import type { Log } from '../../base/log.ts';
import { tlsFromFiles, type TlsAllowed, type TlsPaths } from '../../wire/grpc/tls-files.ts';
import type { TlsSettings, TlsVersion } from '../../wire/grpc/tls.ts';
import { needsTls } from '../../wire/grpc/unix-path.ts';
import { UserError } from '../../base/user-error.ts';
import type { FlagValues } from '../flags/flags.ts';
import { ciphersOf } from './cipher-suites.ts';
import { selfSigned } from './self-signed.ts';

/** The client port or the peer port. The names of its TLS flags start with `prefix`. */
interface Port {
  readonly prefix: '' | 'peer-';
  readonly urls: readonly string[];
  readonly dataDir: string;
}

export type PortTls = TlsSettings & { readonly requireClientCert: boolean };

const versions = lookupTable<TlsVersion | undefined>({ 'TLS1.2': 'TLSv1.2', 'TLS1.3': 'TLSv1.3' });

function protocolFrom(values: FlagValues): Pick<TlsSettings, 'minVersion' | 'maxVersion' | 'ciphers'> {
  const min = values.text('tls-min-version');
  const max = values.text('tls-max-version');
  const suites = values.list('cipher-suites');
  if (max !== '' && min > max) throw new UserError(`min version (${min}) is greater than max version (${max})`);
  if (min === 'TLS1.3' && suites.length > 0) {
    throw new UserError('cipher suites cannot be configured when only TLS1.3 is enabled');
  }
  return { minVersion: versions[min], maxVersion: versions[max], ciphers: ciphersOf(suites) };
}

function allowedFrom(values: FlagValues, prefix: Port['prefix']): TlsAllowed {
  if (prefix === '') return { hostnames: values.list('client-cert-allowed-hostname') };
  const commonNames = values.list('peer-cert-allowed-cn');
  const hostnames = values.list('peer-cert-allowed-hostname');
  if (commonNames.length > 0 && hostnames.length > 0) {
    throw new UserError('--peer-cert-allowed-cn and --peer-cert-allowed-hostname are mutually exclusive');
  }
  return { commonNames, hostnames };
}

const hostsOf = (urls: readonly string[]): string[] =>
  urls.filter((url) => url.startsWith('https:')).map((url) => addressOf(url).host);

async function pathsFrom(values: FlagValues, port: Port): Promise<(TlsPaths & { isSelfSigned: boolean }) | undefined> {
  const { prefix, urls, dataDir } = port;
  const named = values.pair(`${prefix}cert-file`, `${prefix}key-file`);
  const auto = values.boolean(`${prefix}auto-tls`);
  const needs = urls.find(needsTls);
  const common = {
    ca: values.optional(`${prefix}trusted-ca-file`),
    crl: values.optional(prefix === '' ? 'client-crl-file' : 'peer-crl-file'),
    client: prefix === '' ? undefined : values.pair('peer-client-cert-file', 'peer-client-key-file'),
  };
  if (named !== undefined) return { ...named, ...common, isSelfSigned: false };
  // a member with plain peer URLs still needs a certificate to dial peers that use TLS
  if (needs === undefined && !(auto && prefix === 'peer-')) return undefined;
  if (!auto) throw new UserError(`${needs} needs --${prefix}cert-file and --${prefix}key-file`);
  const dir = join(dataDir, 'fixtures', prefix === '' ? 'client' : 'peer');
  const made = await selfSigned(dir, hostsOf(urls), values.number('self-signed-cert-validity'));
  return { ...made, crl: common.crl, isSelfSigned: true };
}

/** Warns about each URL that ignores the port's TLS flags, because such a URL accepts every caller. */
function warnOfPlainUrls(values: FlagValues, { prefix, urls }: Port, log: Log): void {
  const flags = [
    ...['cert-file', 'trusted-ca-file'].filter((name) => values.optional(`${prefix}${name}`) !== undefined),
    ...['client-cert-auth', 'auto-tls'].filter((name) => values.boolean(`${prefix}${name}`)),
  ].map((name) => `--${prefix}${name}`);
  if (flags.length === 0) return;
  for (const url of urls.filter((each) => !needsTls(each))) {
    log.warn({ url }, `${url} has no TLS and checks no certificates: it ignores ${flags.join(', ')}`);
  }
}

/** Without a CA file, a port either asks for no certificates or trusts only public CAs. */
function warnOfMissingCa(prefix: Port['prefix'], requiresCert: boolean, isRestricted: boolean, log: Log): void {
  const without = `without --${prefix}trusted-ca-file`;
  if (requiresCert) {
    log.warn({}, `${without}, --${prefix}client-cert-auth accepts only certificates of the system's CAs`);
  } else if (isRestricted) {
    log.warn({}, `${without}, callers need no certificate, so revocation lists and allowed names do not restrict them`);
  }
}

/**
 * Returns the port's TLS settings, or undefined without TLS. As in etcd, setting a trusted CA makes client certificates
 * mandatory. Rejects with a UserError if a file is unusable or flags contradict each other.
 */
export async function tlsFrom(values: FlagValues, port: Port, log: Log): Promise<PortTls | undefined> {
  const paths = await pathsFrom(values, port);
  const protocol = protocolFrom(values);
  const allowed = allowedFrom(values, port.prefix);
  warnOfPlainUrls(values, port, log);
  if (paths === undefined) return undefined;
  const { isSelfSigned, ...files } = paths;
  if (isSelfSigned && values.optional(`${port.prefix}trusted-ca-file`) !== undefined)
    log.warn({}, `--${port.prefix}trusted-ca-file has no effect with --${port.prefix}auto-tls`);
  const tls = await tlsFromFiles(files, log, allowed);
  const requireClientCert = files.ca !== undefined || values.boolean(`${port.prefix}client-cert-auth`);
  const isRestricted = files.crl !== undefined || Object.values(allowed).flat().length > 0;
  if (files.ca === undefined && !isSelfSigned) warnOfMissingCa(port.prefix, requireClientCert, isRestricted, log);
  return { ...tls, ...protocol, requireClientCert, ...(isSelfSigned && { trustsAnybody: true }) };
}
