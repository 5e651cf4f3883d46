import t from 'tap';
import type { CertificateSigningRequest } from '../../../api/types/certificates-v1.ts';
import type { RequestedCertificate } from '../certificate-request.ts';
import { approvalPermissionsOf } from '../csr-approving/plan.ts';
import { isOutdated } from '../csr-cleaner/plan.ts';
import { certificateSeconds, needsSigning, signerProblem, signers } from './plan.ts';

const asked = (more: Partial<RequestedCertificate> = {}): RequestedCertificate => ({
  commonName: 'system:node:n',
  organizations: ['system:nodes'],
  dnsNames: [],
  ipAddresses: [],
  emails: [],
  uris: [],
  ...more,
});
const client = ['digital signature', 'client auth'];
const server = ['digital signature', 'key encipherment', 'server auth'];

const cases: [title: string, signer: string, asked: RequestedCertificate, usages: string[], problem: string][] = [
  ['a kubelet client', signers.kubeletClient, asked(), client, ''],
  ['with key encipherment', signers.kubeletClient, asked(), [...client, 'key encipherment'], ''],
  [
    'wrong organization',
    signers.kubeletClient,
    asked({ organizations: ['a'] }),
    client,
    'subject organization is not system:nodes',
  ],
  ['with a DNS name', signers.kubeletClient, asked({ dnsNames: ['a'] }), client, 'DNS subjectAltNames are not allowed'],
  [
    'common name is not a node',
    signers.kubeletClient,
    asked({ commonName: 'n' }),
    client,
    'subject common name does not begin with system:node:',
  ],
  [
    'wrong usages',
    signers.kubeletClient,
    asked(),
    ['client auth'],
    'usages did not match [client auth digital signature key encipherment]',
  ],
  ['a kubelet server', signers.kubeletServing, asked({ ipAddresses: ['10.0.0.1'] }), server, ''],
  ['without a DNS name or IP address', signers.kubeletServing, asked(), server, 'DNS or IP subjectAltName is required'],
  [
    'with an email address',
    signers.kubeletServing,
    asked({ dnsNames: ['n'], emails: ['a@b'] }),
    server,
    'Email subjectAltNames are not allowed',
  ],
  [
    'a kubelet client with an email address',
    signers.kubeletClient,
    asked({ emails: ['a@b'] }),
    client,
    'Email subjectAltNames are not allowed',
  ],
  ['with an IP', signers.kubeletClient, asked({ ipAddresses: ['::1'] }), client, 'IP subjectAltNames are not allowed'],
  ['with a URI', signers.kubeletClient, asked({ uris: ['a://b'] }), client, 'URI subjectAltNames are not allowed'],
  [
    'a kubelet server in a second organization',
    signers.kubeletServing,
    asked({ dnsNames: ['n'], organizations: ['system:nodes', 'system:masters'] }),
    server,
    'subject organization is not system:nodes',
  ],
  [
    'a kubelet server with a URI',
    signers.kubeletServing,
    asked({ dnsNames: ['n'], uris: ['a://b'] }),
    server,
    'URI subjectAltNames are not allowed',
  ],
  [
    'a kubelet server with client auth',
    signers.kubeletServing,
    asked({ dnsNames: ['n'] }),
    client,
    'usages did not match [digital signature key encipherment server auth]',
  ],
  ['a client', signers.client, asked(), client, ''],
  ['a client with server auth', signers.client, asked(), server, 'invalid usage for client certificate: server auth'],
  [
    'a client without client auth',
    signers.client,
    asked(),
    ['digital signature'],
    'missing required usage for client certificate: client auth',
  ],
  ['the legacy signer accepts any request', signers.legacy, asked({ organizations: [] }), ['cert sign'], ''],
];

void t.test('signerProblem returns why a signer refuses a request', (t) => {
  for (const [title, signer, own, usages, problem] of cases)
    t.equal(signerProblem(signer, own, usages), problem, title);
  t.end();
});

const request = (conditions: object[], more: object = {}, spec: object = {}) =>
  ({
    metadata: { name: 'r', creationTimestamp: '1970-01-01T00:00:00Z' },
    spec: { request: '', signerName: signers.kubeletClient, usages: client, ...spec },
    status: { conditions, ...more },
  }) as CertificateSigningRequest;
const approved = { type: 'Approved', status: 'True', lastUpdateTime: '1970-01-01T00:00:00Z' };

void t.test('needsSigning is true for approved requests of our signers without a certificate', (t) => {
  t.ok(needsSigning(request([approved])));
  t.notOk(needsSigning(request([])));
  t.notOk(needsSigning(request([approved, { type: 'Denied', status: 'True' }])));
  t.notOk(needsSigning(request([approved, { type: 'Failed', status: 'True' }])));
  t.notOk(needsSigning(request([approved], { certificate: 'x' })));
  t.notOk(needsSigning(request([approved], {}, { signerName: 'example.com/s' })));
  t.end();
});

void t.test('certificateSeconds is at least ten minutes, and at most the configured maximum', (t) => {
  t.equal(certificateSeconds(undefined, 1000), 1000);
  t.equal(certificateSeconds(5, 1000), 600);
  t.equal(certificateSeconds(700, 1000), 700);
  t.equal(certificateSeconds(5000, 1000), 1000);
  t.end();
});

void t.test('approvalPermissionsOf lists selfnodeclient before nodeclient for a node’s own renewal', (t) => {
  const names = (of: CertificateSigningRequest): string[] =>
    approvalPermissionsOf(of, asked()).map((own) => own.subresource);
  t.strictSame(names(request([], {}, { username: 'system:node:n' })), ['selfnodeclient', 'nodeclient']);
  t.strictSame(names(request([], {}, { username: 'boot' })), ['nodeclient']);
  t.strictSame(names(request([approved])), []);
  t.strictSame(names(request([], {}, { usages: server })), []);
  t.end();
});

const hourMs = 3_600_000;
const ages: [title: string, request: CertificateSigningRequest, keptMs: number][] = [
  ['pending', request([]), 24 * hourMs],
  ['denied', request([{ ...approved, type: 'Denied' }]), hourMs],
  ['failed', request([{ ...approved, type: 'Failed' }]), hourMs],
  ['approved and not signed', request([approved]), 24 * hourMs],
  ['signed', request([approved], { certificate: 'x' }), hourMs],
];

void t.test('isOutdated is true once a certificate request is old enough to delete', (t) => {
  for (const [title, own, keptMs] of ages) {
    t.notOk(isOutdated(own, false, keptMs), title);
    t.ok(isOutdated(own, false, keptMs + 1), title);
  }
  t.ok(isOutdated(request([approved], { certificate: 'x' }), true, 11), 'its certificate has expired');
  t.end();
});
