import 'reflect-metadata'; // @peculiar/x509 needs this import first
import * as x509 from '@peculiar/x509';
import { webcrypto } from 'node:crypto';
import { isIP } from 'node:net';
import { dayMs, machineTimeMs, systemClock } from '../clock.ts';
import { memoizedByObject } from '../memoized.ts';
import type { KeyPair } from './key-pair.ts';
import { serialNumber } from './serial-number.ts';

const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const;
/** Certificates are backdated, because clocks may differ a little. */
const backdateMs = 5 * 60_000;

/** The subject of a certificate. `organizations` are Kubernetes groups. `names` are host names and IP addresses. */
export interface Subject {
  readonly commonName: string;
  readonly organizations?: readonly string[];
  readonly names?: readonly string[];
  readonly usages: readonly ('client' | 'server')[];
}

const distinguishedName = ({ commonName, organizations = [] }: Subject): Record<string, string[]>[] => [
  ...organizations.map((organization) => ({ O: [organization] })),
  { CN: [commonName] },
];

const pem = (label: string, der: ArrayBuffer): string => `${x509.PemConverter.encode(der, label)}\n`;

async function newKeys(): Promise<{ keys: webcrypto.CryptoKeyPair; keyPem: string }> {
  const keys = await webcrypto.subtle.generateKey(algorithm, true, ['sign', 'verify']);
  return { keys, keyPem: pem('PRIVATE KEY', await webcrypto.subtle.exportKey('pkcs8', keys.privateKey)) };
}

/** The time in which a certificate is valid, in milliseconds since 1970. */
export interface Validity {
  readonly fromMs: number;
  readonly toMs: number;
}

/**
 * Returns a new certificate's validity period. In case our clock is ahead, the period never starts after that of
 * `replaced`. If our clock is behind (`replaced` is not valid yet), it never ends before that of `replaced`.
 */
function validity(days: number, replaced?: Validity): { notBefore: Date; notAfter: Date } {
  const now = machineTimeMs(systemClock);
  const fromMs = Math.min(now - backdateMs, replaced?.fromMs ?? Infinity);
  const toMs = Math.max(now + days * dayMs, replaced !== undefined && replaced.fromMs > now ? replaced.toMs : 0);
  return { notBefore: new Date(fromMs), notAfter: new Date(toMs) };
}

/** Creates a certificate authority. */
export async function createCa(commonName: string, days: number): Promise<KeyPair> {
  const { keys, keyPem } = await newKeys();
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    serialNumber: serialNumber(),
    name: distinguishedName({ commonName, usages: [] }),
    ...validity(days),
    signingAlgorithm: algorithm,
    keys,
    extensions: [
      new x509.BasicConstraintsExtension(true, undefined, true),
      new x509.KeyUsagesExtension(
        x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign | x509.KeyUsageFlags.digitalSignature,
        true,
      ),
      await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  });
  return { cert: `${certificate.toString('pem')}\n`, key: keyPem };
}

const usageOids = { client: '1.3.6.1.5.5.7.3.2', server: '1.3.6.1.5.5.7.3.1' } as const;

interface Issuer {
  readonly name: x509.JsonName;
  readonly signingKey: webcrypto.CryptoKey;
  readonly keyIdentifier: x509.AuthorityKeyIdentifierExtension;
}

async function readIssuer(ca: KeyPair): Promise<Issuer> {
  const { subjectName, publicKey } = new x509.X509Certificate(ca.cert);
  const key = Buffer.from(ca.key.replace(/-----[^-]+-----|\s/g, ''), 'base64');
  return {
    name: subjectName.toJSON(),
    signingKey: await webcrypto.subtle.importKey('pkcs8', key, algorithm, false, ['sign']),
    keyIdentifier: await x509.AuthorityKeyIdentifierExtension.create(publicKey),
  };
}

/**
 * Caches parsed CAs: a starting cluster needs a dozen certificates, and parsing the CA is a third of each one's cost.
 */
const issuerOf = memoizedByObject(readIssuer);

/** Issues a certificate for `subject` with a new key, signed by `ca`. */
export async function issueCertificate(
  ca: KeyPair,
  subject: Subject,
  days: number,
  replaced?: Validity,
): Promise<KeyPair> {
  const { keys, keyPem } = await newKeys();
  return { cert: await signCertificate(ca, subject, days, keys.publicKey, replaced), key: keyPem };
}

/** Signs a certificate for a public key, and returns its PEM. A key that is given as bytes must be in SPKI format. */
export async function signCertificate(
  ca: KeyPair,
  subject: Subject,
  days: number,
  publicKey: webcrypto.CryptoKey | Uint8Array<ArrayBuffer>,
  replaced?: Validity,
): Promise<string> {
  const issuer = await issuerOf(ca);
  const names = (subject.names ?? []).map((value) => ({
    type: isIP(value) ? ('ip' as const) : ('dns' as const),
    value,
  }));
  const certificate = await x509.X509CertificateGenerator.create({
    serialNumber: serialNumber(),
    subject: distinguishedName(subject),
    issuer: issuer.name,
    ...validity(days, replaced),
    signingAlgorithm: algorithm,
    publicKey,
    signingKey: issuer.signingKey,
    extensions: [
      new x509.BasicConstraintsExtension(false, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature | x509.KeyUsageFlags.keyEncipherment, true),
      new x509.ExtendedKeyUsageExtension(subject.usages.map((usage) => usageOids[usage])),
      issuer.keyIdentifier,
      ...(names.length > 0 ? [new x509.SubjectAlternativeNameExtension(names)] : []),
    ],
  });
  return `${certificate.toString('pem')}\n`;
}
