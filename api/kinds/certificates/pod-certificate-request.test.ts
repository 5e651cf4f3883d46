import { generateKeyPairSync, sign, webcrypto } from 'node:crypto';
import 'reflect-metadata';
import { Pkcs10CertificateRequestGenerator, X509CertificateGenerator } from '@peculiar/x509';
import t from 'tap';
import { MemoryEtcd } from '../../../apiserver/testing/memory-etcd.ts';
import { startTestServer } from '../../../testing/api-server.ts';

const path = '/apis/certificates.k8s.io/v1/namespaces/default/podcertificaterequests';
const olderPath = path.replace('v1', 'v1beta1');
const served = new Map([['certificates.k8s.io/v1beta1', true]]);
const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };
const newKeys = () => webcrypto.subtle.generateKey(algorithm, true, ['sign', 'verify']);
const text = (time: Date): string => time.toISOString().replace(/\.\d+/, '');

async function certificateFor(keys: webcrypto.CryptoKeyPair, notBefore: Date, notAfter: Date): Promise<string> {
  const certificate = await X509CertificateGenerator.createSelfSigned(
    { keys, notBefore, notAfter, signingAlgorithm: algorithm, name: 'CN=pod' },
    webcrypto,
  );
  return certificate.toString('pem');
}

const owners = {
  signerName: 'example.com/signer',
  podName: 'p',
  podUID: 'u',
  serviceAccountName: 's',
  serviceAccountUID: 'v',
  nodeName: 'n',
  nodeUID: 'w',
};

void t.test('a certificate is issued only once, and must match the key and the times in status', async (t) => {
  const server = await startTestServer();
  t.teardown(() => server.stop());
  const send = (method: string, at: string, body: unknown) => server.admin.request(method, path + at, { body });
  const keys = await newKeys();
  const stub = await Pkcs10CertificateRequestGenerator.create({ keys, signingAlgorithm: algorithm }, webcrypto);
  const spec = {
    ...owners,
    stubPKCS10Request: Buffer.from(stub.rawData).toString('base64'),
  };
  const made = await send('POST', '', { metadata: { name: 'r' }, spec });
  t.equal(made.status, 201, made.text);
  t.match(made.json, { spec: { maxExpirationSeconds: 86_400 } }, 'a day by default');

  const start = new Date(Math.floor(Date.now() / 1000) * 1000);
  const later = (hours: number): Date => new Date(start.getTime() + hours * 3_600_000);
  const condition = { type: 'Issued', status: 'True', reason: 'Issued', message: '', lastTransitionTime: text(start) };
  const times = { notBefore: text(start), notAfter: text(later(2)), beginRefreshAt: text(later(1)) };
  const issue = async (of: webcrypto.CryptoKeyPair, changes: object = {}, end = later(2)) => {
    const certificateChain = await certificateFor(of, start, end);
    return send('PUT', '/r/status', {
      ...made.json,
      status: { conditions: [condition], certificateChain, ...times, ...changes },
    });
  };
  const refused = async (why: string, answer: ReturnType<typeof issue>) => t.match((await answer).json.message, why);
  await refused('was not issued to the requested public key', issue(await newKeys()));
  await refused('status.notAfter: Required value', issue(keys, { notAfter: undefined }));
  await refused('must be set to the NotAfter time encoded', issue(keys, { notAfter: text(later(3)) }));
  await refused(
    'Invalid value: 108000000000000: leaf certificate lifetime must be <= spec.maxExpirationSeconds',
    issue(keys, { notAfter: text(later(30)) }, later(30)),
  );
  await refused('at least 10 minutes before status.notAfter', issue(keys, { beginRefreshAt: text(later(2)) }));
  const issued = await issue(keys);
  t.equal(issued.status, 200, issued.text);
  await refused(
    'immutable after PodCertificateRequest is issued',
    send('PUT', '/r/status', { ...issued.json, status: {} }),
  );
});

void t.test('a signer that uses v1 issues a certificate for a key in the older field pkixPublicKey', async (t) => {
  const server = await startTestServer({ runtimeConfig: served });
  t.teardown(() => server.stop());
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const spec = {
    ...owners,
    pkixPublicKey: publicKey.export({ type: 'spki', format: 'der' }).toString('base64'),
    proofOfPossession: sign('sha256', Buffer.from(owners.podUID), privateKey).toString('base64'),
  };
  const made = await server.admin.request('POST', olderPath, { body: { metadata: { name: 'r' }, spec } });
  t.equal(made.status, 201, made.text);
  const start = new Date(Math.floor(Date.now() / 1000) * 1000);
  const end = new Date(Date.now() + 7_200_000);
  const issue = async (keys: webcrypto.CryptoKeyPair, copies: number) => {
    const certificateChain = (await certificateFor(keys, start, end)).concat('\n').repeat(copies);
    const conditions = [
      { type: 'Issued', status: 'True', reason: 'Issued', message: '', lastTransitionTime: text(start) },
    ];
    const times = { notBefore: text(start), notAfter: text(end), beginRefreshAt: text(new Date(+start + 3_600_000)) };
    const body = { status: { conditions, certificateChain, ...times } };
    return server.admin.request('PATCH', `${path}/r/status`, { body, contentType: 'application/merge-patch+json' });
  };
  const importKey = (format: 'spki' | 'pkcs8', der: Buffer<ArrayBuffer>, use: 'sign' | 'verify') =>
    webcrypto.subtle.importKey(format, der, algorithm, true, [use]);
  const keys = {
    publicKey: await importKey('spki', publicKey.export({ type: 'spki', format: 'der' }), 'verify'),
    privateKey: await importKey('pkcs8', privateKey.export({ type: 'pkcs8', format: 'der' }), 'sign'),
  };
  for (const copies of [1, 200]) {
    t.match((await issue(await newKeys(), copies)).text, 'was not issued to the requested public key');
  }
  const issued = await issue(keys, 200);
  t.equal(issued.status, 200, issued.text);
  const shown = await server.admin.request('GET', `${olderPath}/r`);
  t.match(shown.json, { spec, status: issued.json['status'] });
});

void t.test('requests stored as v1 are served in both versions', async (t) => {
  const etcd = new MemoryEtcd();
  const stored = { apiVersion: 'certificates.k8s.io/v1', kind: 'PodCertificateRequest', metadata: { name: 'r' } };
  const key = '/registry/podcertificaterequests/default/r';
  const value = Buffer.from(JSON.stringify({ ...stored, spec: owners }));
  await etcd.client().write({ guards: [], operations: [{ put: { key, value } }] });
  const server = await startTestServer({ runtimeConfig: served, etcdClient: etcd.client() });
  t.teardown(() => server.stop());
  for (const [at, version] of [
    [path, 'v1'],
    [olderPath, 'v1beta1'],
  ]) {
    const { json } = await server.admin.request('GET', `${at}/r`);
    t.match(json, { apiVersion: `certificates.k8s.io/${version}`, spec: owners });
  }
});
