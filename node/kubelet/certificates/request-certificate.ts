import { pemText } from '../../../api/meta/pem.ts';
import 'reflect-metadata'; // @peculiar/x509 needs this import first
import * as x509 from '@peculiar/x509';
import { webcrypto } from 'node:crypto';
import { isIP } from 'node:net';
import type { CertificateSigningRequest } from '../../../api/types/certificates-v1.ts';
import { sleep, type Clock } from '../../../base/clock.ts';
import { isDeclined } from '../../../client/api-errors.ts';
import { certificateSigningRequests } from '../../../client/resources.ts';
import type { KubeClient } from '../../../client/types.ts';

/** PEM strings. */
export interface CertificatePair {
  readonly cert: string;
  readonly key: string;
}

export interface CertificateNeed {
  readonly nodeName: string;
  /** `client` is for requests to the API server, and `server` for the kubelet's own port */
  readonly use: 'client' | 'server';
  /** the server's host names and addresses */
  readonly names?: readonly string[];
}

export interface RequestOptions {
  readonly client: KubeClient;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const;
const signers = {
  client: 'kubernetes.io/kube-apiserver-client-kubelet',
  server: 'kubernetes.io/kubelet-serving',
} as const;
const pollMs = 1000;

async function makeRequest({ nodeName, names = [] }: CertificateNeed): Promise<{ request: string; key: string }> {
  const keys = await webcrypto.subtle.generateKey(algorithm, true, ['sign', 'verify']);
  const hosts = names.map((value) => ({ type: isIP(value) ? ('ip' as const) : ('dns' as const), value }));
  const made = await x509.Pkcs10CertificateRequestGenerator.create({
    name: [{ O: ['system:nodes'] }, { CN: [`system:node:${nodeName}`] }],
    keys,
    signingAlgorithm: algorithm,
    extensions: hosts.length > 0 ? [new x509.SubjectAlternativeNameExtension(hosts)] : [],
  });
  return {
    request: `${made.toString('pem')}\n`,
    key: pemText(
      'PRIVATE KEY',
      Buffer.from(await webcrypto.subtle.exportKey('pkcs8', keys.privateKey)).toString('base64'),
    ),
  };
}

/** Returns the issued certificate, or undefined while the request is pending. Throws if it was denied or failed. */
function certificateIn({ metadata, status }: CertificateSigningRequest): string | undefined {
  const refusal = status?.conditions?.find(({ type }) => type === 'Denied' || type === 'Failed');
  if (refusal) {
    const why = refusal.message ?? refusal.reason ?? 'no reason was given';
    const outcome = refusal.type === 'Denied' ? 'was denied' : 'failed';
    throw new Error(`certificate signing request ${metadata?.name} ${outcome}: ${why}`);
  }
  return status?.certificate === undefined ? undefined : Buffer.from(status.certificate, 'base64').toString();
}

/** Requests a certificate from the API server, and waits until it is approved and signed. */
export async function requestCertificate(need: CertificateNeed, options: RequestOptions): Promise<CertificatePair> {
  const { client, clock, signal } = options;
  const { request, key } = await makeRequest(need);
  const resource = client.resource(certificateSigningRequests);
  const created = await resource.create({
    metadata: { generateName: 'csr-' },
    spec: {
      request: Buffer.from(request).toString('base64'),
      signerName: signers[need.use],
      usages: ['digital signature', `${need.use} auth`],
    },
  });
  const name = created.metadata?.name ?? '';
  for (;;) {
    const found = await resource.get(name).catch((error: unknown) => {
      if (isDeclined(error)) throw error;
      return created; // keep polling during an outage: the request stays stored, and may be approved later
    });
    const cert = certificateIn(found);
    if (cert !== undefined) return { cert, key };
    await sleep(pollMs, clock, signal);
  }
}
