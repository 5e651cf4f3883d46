/** The parts of PodCertificateRequest validation that need to parse certificates. */
import type { Pkcs10CertificateRequest, PublicKey, X509Certificate } from '@peculiar/x509';
import { base64ToBytes } from '../../meta/base64.ts';
import { invalid, omitValue, required, tooLong, type FieldError } from '../../meta/field-error.ts';
import { byteLength } from '../../meta/names.ts';
import { base64In, pemBlocks } from '../../meta/pem.ts';
import { parseTime } from '../../meta/time.ts';
import type { PodCertificateRequest, PodCertificateRequestSpec } from '../../types/certificates-v1beta1.ts';
import { loadX509 } from './x509.ts';

const requestPath = 'spec.stubPKCS10Request';
const chainPath = 'status.certificateChain';
const requestBytesMax = 10 * 1024;
const chainBytesMax = 100 * 1024;
const clockSkewMs = 5 * 60_000;
const refreshMarginMs = 10 * 60_000;
const lifetimeMsMin = 3_600_000;

const curves = ['P-256', 'P-384', 'P-521'];
const rsaBits = [3072, 4096];

function keyProblem({ algorithm }: PublicKey): FieldError | undefined {
  const { name, namedCurve, modulusLength } = algorithm as {
    name: string;
    namedCurve?: string;
    modulusLength?: number;
  };
  if (name === 'Ed25519' || namedCurve === 'Ed25519') return undefined;
  if (name === 'ECDSA' || name === 'ECDH') {
    if (curves.includes(namedCurve ?? '')) return undefined;
    return invalid(requestPath, `curve ${namedCurve}`, 'elliptic public keys must use curve P256, P384, or P521');
  }
  if (name.startsWith('RSA')) {
    if (rsaBits.includes(modulusLength ?? 0)) return undefined;
    return invalid(requestPath, `${modulusLength}-bit modulus`, 'RSA keys must have modulus size 3072 or 4096');
  }
  return invalid(requestPath, omitValue, 'unknown public key type; supported types are Ed25519, ECDSA, and RSA');
}

async function parseRequest(der: string): Promise<Pkcs10CertificateRequest | undefined> {
  const { Pkcs10CertificateRequest } = await loadX509();
  try {
    return new Pkcs10CertificateRequest(base64ToBytes(der));
  } catch {
    return undefined;
  }
}

/** Validates `spec.stubPKCS10Request`: a signed CSR, of which only the public key is used. */
export async function stubRequestErrors(der: string): Promise<FieldError[]> {
  if (base64ToBytes(der).length > requestBytesMax) return [tooLong(requestPath, requestBytesMax)];
  const request = await parseRequest(der);
  if (request === undefined) return [invalid(requestPath, omitValue, 'must be a valid PKCS#10 CSR')];
  const problem = keyProblem(request.publicKey);
  if (problem !== undefined) return [problem];
  const isSigned = await request.verify().catch(() => false);
  return isSigned ? [] : [invalid(requestPath, omitValue, 'invalid signature')];
}

/** Parses a PEM chain into its certificates. Returns an error message if the chain is invalid. */
async function readChain(chain: string): Promise<X509Certificate[] | string> {
  const { X509Certificate } = await loadX509();
  const certificates: X509Certificate[] = [];
  for (const block of pemBlocks(chain)) {
    if (block.type !== 'CERTIFICATE') return 'issued certificate chain must consist entirely of CERTIFICATE PEM blocks';
    try {
      certificates.push(new X509Certificate(base64ToBytes(base64In(block))));
    } catch {
      const which = certificates.length === 0 ? 'leaf' : 'intermediate';
      return `${which} certificate does not parse as valid X.509`;
    }
  }
  return certificates.length === 0 ? 'issued certificate chain must contain at least one certificate' : certificates;
}

const msOf = (time: string): number => (parseTime(time)?.seconds ?? 0) * 1000;

function timeErrors({ spec, status }: PodCertificateRequest, leaf: X509Certificate, nowMs: number): FieldError[] {
  const { notBefore, notAfter, beginRefreshAt } = status ?? {};
  const consistent = 'must be present and consistent with the issued certificate';
  const missing = [
    ...(notBefore ? [] : [required('status.notBefore', consistent)]),
    ...(notAfter ? [] : [required('status.notAfter', consistent)]),
    ...(beginRefreshAt
      ? []
      : [required('status.beginRefreshAt', 'must be present and in the range [notbefore+10min, notafter-10min]')]),
  ];
  if (!notBefore || !notAfter || !beginRefreshAt) return missing;
  const start = msOf(notBefore);
  const end = msOf(notAfter);
  const refresh = msOf(beginRefreshAt);
  const lifetime = leaf.notAfter.getTime() - leaf.notBefore.getTime();
  const maxSeconds = spec.maxExpirationSeconds ?? 0;
  const shownLifetime = lifetime * 1e6; // in nanoseconds
  const rules: readonly (readonly [isBroken: boolean, path: string, value: unknown, why: string])[] = [
    [
      start !== leaf.notBefore.getTime(),
      'status.notBefore',
      notBefore,
      'must be set to the NotBefore time encoded in the leaf certificate',
    ],
    [
      Math.abs(start - nowMs) >= clockSkewMs,
      'status.notBefore',
      notBefore,
      "must be set to within 5 minutes of kube-apiserver's current time",
    ],
    [
      end !== leaf.notAfter.getTime(),
      'status.notAfter',
      notAfter,
      'must be set to the NotAfter time encoded in the leaf certificate',
    ],
    [lifetime < lifetimeMsMin, chainPath, shownLifetime, 'leaf certificate lifetime must be >= 1 hour'],
    [
      lifetime > maxSeconds * 1000,
      chainPath,
      shownLifetime,
      `leaf certificate lifetime must be <= spec.maxExpirationSeconds (${maxSeconds})`,
    ],
    [
      refresh < start + refreshMarginMs,
      'status.beginRefreshAt',
      beginRefreshAt,
      'must be at least 10 minutes after status.notBefore',
    ],
    [
      refresh > end - refreshMarginMs,
      'status.beginRefreshAt',
      beginRefreshAt,
      'must be at least 10 minutes before status.notAfter',
    ],
  ];
  const broken = rules.find(([isBroken]) => isBroken);
  return broken === undefined ? [] : [invalid(broken[1], broken[2], broken[3])];
}

/** Returns the public key, in DER, for which a certificate is requested. */
async function wantedKey({
  stubPKCS10Request,
  pkixPublicKey,
}: PodCertificateRequestSpec): Promise<ArrayBuffer | undefined> {
  if (stubPKCS10Request) return (await parseRequest(stubPKCS10Request))?.publicKey.rawData;
  return base64ToBytes(pkixPublicKey ?? '').slice().buffer;
}

/**
 * Validates an issued certificate: its key must match the `stored` request, and its validity period must match the
 * status.
 */
export async function issuedErrors(
  request: PodCertificateRequest,
  stored: PodCertificateRequest,
  nowMs: number,
): Promise<FieldError[]> {
  const chain = request.status?.certificateChain ?? '';
  if (byteLength(chain) > chainBytesMax) return [tooLong(chainPath, chainBytesMax)];
  const certificates = await readChain(chain);
  if (typeof certificates === 'string') return [invalid(chainPath, chain, certificates)];
  const wanted = await wantedKey(stored.spec);
  if (wanted === undefined) return [invalid(requestPath, omitValue, 'must be a valid PKCS#10 CSR')];
  const [leaf] = certificates as [X509Certificate, ...X509Certificate[]];
  if (!Buffer.from(leaf.publicKey.rawData).equals(Buffer.from(wanted))) {
    return [invalid(chainPath, chain, 'leaf certificate was not issued to the requested public key')];
  }
  return timeErrors(request, leaf, nowMs);
}
