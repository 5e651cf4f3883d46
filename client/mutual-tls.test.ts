import 'reflect-metadata';
import { webcrypto } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { createSecureServer } from 'node:http2';
import { createServer } from 'node:https';
import { createServer as createTcpServer, type AddressInfo, type Socket } from 'node:net';
import type { Server, TLSSocket } from 'node:tls';
import * as x509 from '@peculiar/x509';
import t from 'tap';
import { createKubeClient } from './kube-client.ts';
import { eventually } from '../testing/eventually.ts';

const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };
const validity = { notBefore: new Date('2020-01-01'), notAfter: new Date('2120-01-01') };

interface Identity {
  readonly cert: string;
  readonly key: string;
}

async function authority(name: string) {
  const keys = await webcrypto.subtle.generateKey(algorithm, true, ['sign', 'verify']);
  const extensions = [new x509.BasicConstraintsExtension(true, 1, true)];
  const common = { ...validity, signingAlgorithm: algorithm };
  const ca = await x509.X509CertificateGenerator.createSelfSigned({
    ...common,
    name: `CN=${name}`,
    keys,
    extensions,
    serialNumber: '01',
  });
  const issue = async (subject: string, serialNumber: string): Promise<Identity> => {
    const own = await webcrypto.subtle.generateKey(algorithm, true, ['sign', 'verify']);
    const cert = await x509.X509CertificateGenerator.create({
      ...common,
      subject,
      serialNumber,
      issuer: ca.subject,
      publicKey: own.publicKey,
      signingKey: keys.privateKey,
      extensions: [new x509.SubjectAlternativeNameExtension([{ type: 'ip', value: '127.0.0.1' }])],
    });
    const key = await webcrypto.subtle.exportKey('pkcs8', own.privateKey);
    return { cert: cert.toString('pem'), key: x509.PemConverter.encode(key, 'PRIVATE KEY') };
  };
  return { pem: ca.toString('pem'), issue };
}

void t.test('client sends its certificate, and trusts only its CA', async (test) => {
  const ca = await authority('ours');
  const foreign = await authority('foreign');
  const server = await ca.issue('CN=kube-apiserver', '02');
  const admin = await ca.issue('CN=admin,O=system:masters', '03');
  const listener = createServer(
    { ...server, ca: ca.pem, requestCert: true, rejectUnauthorized: true },
    (request, response) => {
      response.end((request.socket as TLSSocket).getPeerCertificate().subject.CN);
    },
  );
  await new Promise<void>((resolve) => listener.listen(0, '127.0.0.1', resolve));
  const servers = [`https://127.0.0.1:${(listener.address() as AddressInfo).port}`];
  const ask = async (config: { ca: string; cert?: string; key?: string; tlsServerName?: string }): Promise<unknown> => {
    const client = createKubeClient({ servers, ...config });
    try {
      return await client.request('GET', '/who');
    } finally {
      await client.close();
    }
  };
  test.equal(await ask({ ca: ca.pem, ...admin }), 'admin');
  test.equal(await ask({ ca: ca.pem, ...admin, tlsServerName: '127.0.0.1' }), 'admin', 'an IP address as the name');
  await test.rejects(ask({ ca: ca.pem, ...admin, tlsServerName: '127.0.0.2' }), { code: 0 }, 'another address');
  await test.rejects(ask({ ca: foreign.pem, ...admin }), { name: 'ApiError', code: 0 }, 'an untrusted server');
  await test.rejects(ask({ ca: ca.pem }), { name: 'ApiError', code: 0 }, 'no client certificate');
  await test.rejects(
    ask({ ca: ca.pem, ...(await foreign.issue('CN=x', '04')) }),
    { code: 0 },
    'a client certificate from another CA',
  );
  listener.closeAllConnections();
  listener.close();
});

for (const protocol of ['h2', 'http/1.1']) {
  void t.test(`${protocol}: new requests use a renewed certificate, and running requests continue`, async (test) => {
    const ca = await authority('ours');
    const server = await ca.issue('CN=kube-apiserver', '02');
    let finish: (() => void) | undefined;
    const options = { ...server, ca: ca.pem, requestCert: true };
    const listener: Server = protocol === 'h2' ? createSecureServer(options) : createServer(options);
    listener.on('request', (request: IncomingMessage, response: ServerResponse) => {
      const name = String((request.socket as TLSSocket).getPeerCertificate().subject.CN);
      if (request.url === '/slow') finish = () => void response.end(name);
      else response.end(name);
    });
    await new Promise<void>((resolve) => listener.listen(0, '127.0.0.1', resolve));
    let identity = { ca: ca.pem, ...(await ca.issue('CN=old', '03')) };
    const client = createKubeClient({
      servers: [`https://127.0.0.1:${(listener.address() as AddressInfo).port}`],
      current: () => identity,
    });
    const slow = client.request('GET', '/slow');
    await eventually('the slow request runs', () => finish !== undefined);
    test.equal(await client.request('GET', '/who'), 'old');
    identity = { ca: ca.pem, ...(await ca.issue('CN=new', '04')) };
    test.equal(await client.request('GET', '/who'), 'new');
    finish?.();
    test.equal(await slow, 'old');
    await client.close();
    listener.close();
  });
}

void t.test('a stalled TLS handshake is retried on the same server if there is no other', async (test) => {
  const ca = await authority('ours');
  const answering = createServer(await ca.issue('CN=kube-apiserver', '02'), (_, response) => response.end('here'));
  const silent: Socket[] = [];
  const listener = createTcpServer((socket) => {
    if (silent.length === 0) silent.push(socket);
    else answering.emit('connection', socket);
  });
  await new Promise<void>((resolve) => listener.listen(0, '127.0.0.1', resolve));
  const client = createKubeClient({
    servers: [`https://127.0.0.1:${(listener.address() as AddressInfo).port}`],
    ca: ca.pem,
  });
  test.equal(await client.request('GET', '/'), 'here');
  test.equal(silent.length, 1);
  await client.close();
  for (const socket of silent) socket.destroy();
  listener.close();
});
