import { createPrivateKey, createPublicKey } from 'node:crypto';
import 'reflect-metadata';
import { Pkcs10CertificateRequest } from '@peculiar/x509';
import t from 'tap';
import { ApiError, type KubeClient, type ResourceRef } from '../../../client/types.ts';
import { requestCertificate } from '../certificates/request-certificate.ts';
import type { PodCertificateRequest } from '../../../api/types/certificates-v1.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import { rfc3339, systemClock } from '../../../base/clock.ts';
import { PodCertificates } from './pod-certificates.ts';

const pod: Pod = { metadata: { name: 'p', namespace: 'ns', uid: 'u' }, spec: { nodeName: 'n1', containers: [] } };
const startMs = Date.UTC(2026, 0, 1);
const hourMs = 3_600_000;

/** An API server whose signer responds to each request with `answer`. */
function startSigner(answer: (request: PodCertificateRequest) => PodCertificateRequest['status']) {
  const made: PodCertificateRequest[] = [];
  const resource = ({ kind }: ResourceRef) => ({
    get: (name: string) => Promise.resolve({ metadata: { name, uid: `${kind}-uid` } }),
    list: () => Promise.resolve({ items: made.slice(-1), metadata: {} }),
    create(request: PodCertificateRequest) {
      const stored = { ...request, metadata: { name: `req-${made.length}` }, status: answer(request) };
      made.push(stored);
      return Promise.resolve(stored);
    },
  });
  let nowMs = startMs;
  const clock = { ...systemClock, machineMs: () => nowMs };
  const certificates = new PodCertificates({ resource } as unknown as KubeClient, clock);
  return { made, certificates, pass: (ms: number) => (nowMs += ms) };
}
const issued = (): PodCertificateRequest['status'] => ({
  conditions: [{ type: 'Issued', status: 'True', reason: 'r', message: '', lastTransitionTime: '' }],
  certificateChain: 'text\n-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n',
  beginRefreshAt: rfc3339(startMs + hourMs),
});

void t.test('a certificate is requested for each key type, and renewed at its beginRefreshAt', async (t) => {
  for (const keyType of ['ECDSAP256', 'ECDSAP384', 'ECDSAP521', 'ED25519', 'RSA3072']) {
    const { made, certificates, pass } = startSigner(issued);
    const source = { signerName: 'example.com/s', keyType };
    const first = await certificates.get(pod, 'v/0', source);
    t.equal(first.chain, '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n', 'PEM blocks only');
    const stub = new Pkcs10CertificateRequest(Buffer.from(made[0]?.spec.stubPKCS10Request ?? '', 'base64'));
    t.ok(await stub.verify(), keyType);
    const ownKey = createPublicKey(createPrivateKey(first.key)).export({ type: 'spki', format: 'der' });
    t.strictSame(ownKey, Buffer.from(stub.publicKey.rawData), 'the pod’s key matches the request’s public key');
    pass(hourMs - 1);
    t.equal((await certificates.get(pod, 'v/0', source)).key, first.key);
    pass(1);
    t.not((await certificates.get(pod, 'v/0', source)).key, first.key);
    t.equal(made.length, 2);
  }
  const { made, certificates } = startSigner(issued);
  await certificates.get(pod, 'v/0', { signerName: 'example.com/s', keyType: 'ECDSAP256' });
  t.hasStrict(made[0]?.spec, {
    podUID: 'u',
    nodeUID: 'Node-uid',
    serviceAccountUID: 'ServiceAccount-uid',
    nodeName: 'n1',
  });
});

void t.test('a denied request reports its reason', async (t) => {
  const { certificates } = startSigner(() => ({
    conditions: [{ type: 'Denied', status: 'True', reason: 'NotYou', message: 'no', lastTransitionTime: '' }],
  }));
  const source = { signerName: 'example.com/s', keyType: 'ECDSAP256' };
  await t.rejects(certificates.get(pod, 'v/0', source), /permanently denied: reason="NotYou" message="no"/);
});

void t.test('requestCertificate retries a failed poll, but fails if its request was deleted', async (t) => {
  const clock = { ...systemClock, after: (_: number, action: () => void) => systemClock.after(0, action) };
  const after = (...errors: Error[]) => {
    const get = async () =>
      errors.length > 0 ? Promise.reject(errors.pop()) : { status: { certificate: btoa('pem') } };
    const client = { resource: () => ({ create: async () => ({}), get }) } as never;
    return requestCertificate(
      { nodeName: 'n', use: 'server' },
      { client, clock, signal: new AbortController().signal },
    );
  };
  t.equal((await after(new Error('down'), new ApiError(503, '', ''), new ApiError(429, '', ''))).cert, 'pem');
  await t.rejects(after(new ApiError(404, 'NotFound', 'gone')), /gone/);
});
