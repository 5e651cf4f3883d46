import { checkPair, type KeyPair } from '../../base/crypto/key-pair.ts';
import { stampOf } from '../../base/files/file-stamp.ts';
import { existsSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import type { NamedCertificate, Renewed, ServingTls } from '../../apiserver/transport/serving-tls.ts';
import { UserError, messageOf } from '../../base/user-error.ts';
import { withErrorPrefix } from '../../base/with-error-prefix.ts';
import { type FlagValues, invalidArgument } from '../flags/flags.ts';
import { readPem, readPemOf } from '../flags/read-pem.ts';
import { ciphersOf } from '../etcd/cipher-suites.ts';
import { selfSigned } from '../etcd/self-signed.ts';
import { requestHeaderFrom } from './authentication-settings.ts';

/** The lifetime of a self-signed certificate, as in kube-apiserver. */
const selfSignedYears = 1;

async function pathsFrom(values: FlagValues): Promise<KeyPair> {
  const given = values.pair('tls-cert-file', 'tls-private-key-file');
  if (given !== undefined) return given;
  const dir = values.text('cert-dir');
  // the paths that earlier versions of Kuorum used
  const earlier = { cert: join(dir, 'apiserver', 'cert.pem'), key: join(dir, 'apiserver', 'key.pem') };
  const names = { cert: 'apiserver.crt', key: 'apiserver.key' };
  const present = Object.values(names).filter((name) => existsSync(join(dir, name)));
  if (present.length === 1) {
    throw new UserError(`--cert-dir: ${dir} has only ${present[0]}: certificate and key must be supplied as a pair`);
  }
  if (present.length === 0 && existsSync(earlier.cert) && existsSync(earlier.key)) return earlier;
  const hosts = ['localhost', '127.0.0.1', hostname(), 'kubernetes', 'kubernetes.default', 'kubernetes.default.svc'];
  const own = [values.optional('advertise-address'), values.optional('bind-address')].filter(
    (each) => each !== undefined,
  );
  try {
    return await selfSigned(dir, [...hosts, ...own], selfSignedYears, names);
  } catch (error) {
    throw new UserError(`--cert-dir: ${messageOf(error)}`);
  }
}

function readPair(flag: string, { cert, key }: KeyPair): KeyPair {
  const texts = { cert: readPem(flag, cert), key: readPem(flag, key) };
  withErrorPrefix(`--${flag}`, () => checkPair(texts.cert, texts.key));
  return texts;
}

interface SniFiles extends KeyPair {
  readonly names: readonly string[] | undefined;
}

/** Parses a value of --tls-sni-cert-key: `cert,key` or `cert,key:name1,name2`. */
function sniFiles(text: string): SniFiles {
  const [files = '', names] = text.split(/:(.*)/s);
  const [cert, key, ...rest] = files.split(',').map((part) => part.trim());
  if (!cert || !key || rest.length > 0) {
    throw invalidArgument('tls-sni-cert-key', text, 'expected comma separated certificate and key file paths');
  }
  return { cert, key, names: names?.split(',').map((name) => name.trim()) };
}

const readSni = (files: readonly SniFiles[]): NamedCertificate[] =>
  files.map((each) => ({
    ...readPair('tls-sni-cert-key', each),
    ...(each.names !== undefined && { names: each.names }),
  }));

/** Returns the serving certificates, which are reloaded when their files change. */
export async function servingTlsFrom(values: FlagValues): Promise<ServingTls> {
  const paths = await pathsFrom(values);
  const sni = values.list('tls-sni-cert-key').map(sniFiles);
  const clientCa = values.optional('client-ca-file');
  const requestHeaderCa = values.optional('requestheader-client-ca-file');
  const files = [paths, ...sni].flatMap(({ cert, key }) => [cert, key]);
  const watched = [...files, clientCa, requestHeaderCa].filter((path) => path !== undefined);
  const minVersion = values.text('tls-min-version') === 'VersionTLS13' ? 'TLSv1.3' : 'TLSv1.2';
  const ciphers = ciphersOf(values.list('tls-cipher-suites'), 'tls-cipher-suites');
  let stamp = stampOf(watched);
  let latest: Renewed | undefined;
  const renewed = (): Renewed | undefined => {
    const now = stampOf(watched);
    if (now === stamp) return undefined;
    latest = {
      ...readPair('tls-cert-file', paths),
      sni: readSni(sni),
      ...(clientCa !== undefined && { clientCa: readPemOf('certificate', 'client-ca-file', clientCa) }),
      requestHeaderCa: requestHeaderFrom(values)?.clientCa,
    };
    stamp = now; // after a failure we try again, because a chmod does not change the stamp
    return latest;
  };
  const pair = readPair('tls-cert-file', paths);
  return {
    ...pair,
    sni: readSni(sni),
    minVersion,
    ...(ciphers !== undefined && { ciphers }),
    renewed,
    latest: () => latest,
  };
}
