import { type KeyPair, type PairPaths, checkPair, readPairFiles } from '../../base/crypto/key-pair.ts';
import { withErrorPrefix } from '../../base/with-error-prefix.ts';
import { lastValidContent } from '../../base/files/last-valid-content.ts';
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { checkServerIdentity, createSecureContext, type PeerCertificate } from 'node:tls';
import { machineTimeMs, systemClock } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import { messageOf } from '../../base/message-of.ts';
import type { FindRevoked } from './crl.ts';
import type { TlsPem, TlsSettings } from './tls.ts';

export interface TlsPaths extends PairPaths {
  readonly ca?: string | undefined;
  readonly client?: PairPaths | undefined;
  /** the file with the certificate revocation list */
  readonly crl?: string | undefined;
}

/** A peer's certificate must match one entry of each list. An empty or absent list allows all. */
export interface TlsAllowed {
  readonly commonNames?: readonly string[];
  readonly hostnames?: readonly string[];
}

interface Loaded {
  readonly pem: TlsPem;
  readonly findRevoked: FindRevoked | undefined;
}

function readPair(paths: PairPaths): KeyPair {
  return withErrorPrefix(`cannot use the certificate ${paths.cert} with the key ${paths.key}`, () => {
    const { cert, key } = readPairFiles(paths);
    checkPair(cert, key);
    return { cert, key };
  });
}

function readCa(path: string): string {
  return withErrorPrefix(`cannot use the CA file ${path}`, () => {
    const pem = readFileSync(path, 'utf8');
    void new X509Certificate(pem);
    return pem;
  });
}

function whyNotAllowed(certificate: PeerCertificate, allowed: TlsAllowed): string | undefined {
  const { commonNames = [], hostnames = [] } = allowed;
  const names = [certificate.subject.CN ?? []].flat();
  if (commonNames.length > 0 && !names.some((name) => commonNames.includes(name))) {
    return `the common name ${names.join()} is not allowed`;
  }
  if (hostnames.length === 0) return undefined;
  const fits = hostnames.some((host) => checkServerIdentity(host, certificate) === undefined);
  return fits ? undefined : `the certificate is not valid for any of ${hostnames.join(', ')}`;
}

/**
 * Loads certificates from files, and reloads them as etcd does: each new connection uses the current files. If the
 * files become unusable (for example, the certificate is new but its key is still old), we log an error and keep the
 * previous certificates. Rejects if the files are unusable at the start.
 */
export async function tlsFromFiles(
  paths: TlsPaths,
  log: Log,
  allowed: TlsAllowed = {},
): Promise<TlsSettings & Required<Pick<TlsSettings, 'current' | 'refuses'>>> {
  const { cert, key, ca, client, crl } = paths;
  const files = [cert, key, ca, client?.cert, client?.key, crl].filter((path) => path !== undefined);
  const lists = crl === undefined ? undefined : await import('./crl.ts');
  const load = (isReload: boolean): Loaded => {
    const pem: TlsPem = {
      ...readPair(paths),
      ca: ca === undefined ? undefined : readCa(ca),
      client: client && readPair(client),
    };
    // `readPair` checks only the first certificate. Parse the whole chain now, so that a bad one fails this reload
    if (isReload)
      for (const pair of [pem, pem.client]) createSecureContext({ cert: pair?.cert, key: pair?.key, ca: pem.ca });
    const findRevoked =
      crl === undefined
        ? undefined
        : withErrorPrefix(`cannot use the revocation list ${crl}`, () => lists!.readRevocations(readFileSync(crl)));
    const { subject, validTo } = new X509Certificate(pem.cert);
    // despite its type, `subject` is undefined if a certificate has only alternative names
    log.info({ cert, subject: (subject as string | undefined)?.replaceAll('\n', ','), validTo }, 'using certificate');
    if (Date.parse(validTo) < machineTimeMs(systemClock)) {
      log.error({ cert, validTo }, `${cert} has expired, so connections will fail. Replace it`);
    }
    return { pem, findRevoked };
  };
  const refresh = lastValidContent(files, load, (error) =>
    log.error({ files, error: messageOf(error) }, 'the changed certificates are invalid; keeping the previous ones'),
  );
  return {
    ...refresh().pem,
    current: () => refresh().pem,
    refuses(certificate) {
      const serial = refresh().findRevoked?.(certificate);
      return serial === undefined ? whyNotAllowed(certificate, allowed) : `certificate ${serial} is revoked`;
    },
  };
}
