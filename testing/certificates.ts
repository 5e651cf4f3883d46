import 'reflect-metadata';
import { generateKeyPairSync, type webcrypto } from 'node:crypto';
import * as x509 from '@peculiar/x509';
import { systemClock } from '../base/clock.ts';

const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };
const dayMs = 24 * 3600 * 1000;

export interface KeyPair {
  readonly cert: string;
  readonly key: string;
}

async function pemOfKey(key: webcrypto.CryptoKey): Promise<string> {
  const der = Buffer.from(await crypto.subtle.exportKey('pkcs8', key)).toString('base64');
  return `-----BEGIN PRIVATE KEY-----\n${der.replaceAll(/.{1,64}/g, '$&\n')}-----END PRIVATE KEY-----\n`;
}

/** Returns the PEM of a key that can sign the tokens of service accounts. */
export const newTokenKey = (): string =>
  generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey.export({ type: 'pkcs8', format: 'pem' });

export interface CertificateTerms {
  /** subject alternative names in addition to the loopback ones */
  readonly names?: readonly string[];
  /** the validity period in days relative to now; by default from yesterday to tomorrow */
  readonly days?: readonly [from: number, to: number];
  /** the extended key usages; by default client and server authentication */
  readonly usages?: readonly string[];
}

const newKeys = (): Promise<webcrypto.CryptoKeyPair> => crypto.subtle.generateKey(algorithm, true, ['sign', 'verify']);
const authorityExtensions = (): x509.Extension[] => [
  new x509.BasicConstraintsExtension(true, undefined, true),
  new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, true),
];
const validity = ([from, to]: readonly [number, number] = [-1, 1]): { notBefore: Date; notAfter: Date } => ({
  notBefore: new Date(systemClock.nowMs() + from * dayMs),
  notAfter: new Date(systemClock.nowMs() + to * dayMs),
});

/** A CA for tests. */
export class TestCa {
  readonly cert: string;
  readonly #keys: webcrypto.CryptoKeyPair;
  readonly #certificate: x509.X509Certificate;
  #serial = 1;

  constructor(keys: webcrypto.CryptoKeyPair, certificate: x509.X509Certificate) {
    this.#keys = keys;
    this.#certificate = certificate;
    this.cert = certificate.toString('pem');
  }

  static async make(name = 'CN=kuorum test CA'): Promise<TestCa> {
    const keys = await newKeys();
    const fields = { serialNumber: '01', name, keys, signingAlgorithm: algorithm, extensions: authorityExtensions() };
    return new TestCa(keys, await x509.X509CertificateGenerator.createSelfSigned({ ...fields, ...validity() }));
  }

  /** Returns the CA's own certificate and private key. */
  async own(): Promise<KeyPair> {
    return { cert: this.cert, key: await pemOfKey(this.#keys.privateKey) };
  }

  /** Creates an intermediate CA that this CA signs. */
  async intermediate(name: string): Promise<TestCa> {
    const keys = await newKeys();
    return new TestCa(keys, await this.#sign(name, keys, authorityExtensions()));
  }

  /**
   * Issues a certificate. `subject` is a string such as `O=system:masters,CN=admin`, or a structured name for subjects
   * that such a string cannot express.
   */
  async issue(subject: string | x509.JsonName, terms: CertificateTerms = {}): Promise<KeyPair> {
    const { names = [], days, usages = [x509.ExtendedKeyUsage.clientAuth, x509.ExtendedKeyUsage.serverAuth] } = terms;
    const keys = await newKeys();
    const extensions = [
      new x509.ExtendedKeyUsageExtension([...usages]),
      new x509.SubjectAlternativeNameExtension([
        { type: 'dns', value: 'localhost' },
        { type: 'ip', value: '127.0.0.1' },
        ...names.map((value) => ({ type: 'dns' as const, value })),
      ]),
    ];
    const certificate = await this.#sign(subject, keys, extensions, days);
    return { cert: certificate.toString('pem'), key: await pemOfKey(keys.privateKey) };
  }

  /** Returns everything that one side of mutual TLS needs. */
  async tlsFor(commonName: string, terms?: CertificateTerms): Promise<KeyPair & { readonly ca: string }> {
    return { ...(await this.issue(commonName === '' ? 'O=nameless' : `CN=${commonName}`, terms)), ca: this.cert };
  }

  #sign(
    subject: string | x509.JsonName,
    { publicKey }: webcrypto.CryptoKeyPair,
    extensions: x509.Extension[],
    days?: CertificateTerms['days'],
  ): Promise<x509.X509Certificate> {
    return x509.X509CertificateGenerator.create({
      serialNumber: (++this.#serial).toString(16).padStart(4, '0'),
      subject,
      issuer: this.#certificate.subject,
      publicKey,
      signingKey: this.#keys.privateKey,
      signingAlgorithm: algorithm,
      extensions,
      ...validity(days),
    });
  }
}
