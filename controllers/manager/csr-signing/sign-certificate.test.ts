import 'reflect-metadata';
import * as x509 from '@peculiar/x509';
import { KeyObject, X509Certificate, webcrypto } from 'node:crypto';
import t from 'tap';
import { TestCa } from '../../../testing/certificates.ts';
import { signCertificate } from './sign-certificate.ts';

void t.test('OpenSSL finds the issuer of a certificate, whatever key identifier the CA has', async (t) => {
  const signingAlgorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };
  const keys = await webcrypto.subtle.generateKey(signingAlgorithm, true, ['sign', 'verify']);
  const key = KeyObject.from(keys.privateKey).export({ type: 'pkcs8', format: 'pem' });
  const request = await x509.Pkcs10CertificateRequestGenerator.create({ name: 'CN=u', keys, signingAlgorithm });
  const usual = await x509.SubjectKeyIdentifierExtension.create(keys.publicKey);
  for (const extensions of [[], [usual], [new x509.SubjectKeyIdentifierExtension('01020304')]]) {
    const ca = await x509.X509CertificateGenerator.createSelfSigned({
      name: 'CN=ca',
      keys,
      signingAlgorithm,
      extensions,
    });
    const cert = ca.toString('pem');
    const pem = await signCertificate(
      { cert, key },
      { request, usages: ['client auth'], seconds: 600, nowMs: Date.now() },
    );
    t.ok(new X509Certificate(pem).checkIssued(new X509Certificate(cert)));
  }
});

void t.test('a request that its own key has not signed gets no certificate', async (t) => {
  const signingAlgorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };
  const newKeys = () => webcrypto.subtle.generateKey(signingAlgorithm, true, ['sign', 'verify']);
  const keys = { publicKey: (await newKeys()).publicKey, privateKey: (await newKeys()).privateKey };
  const request = await x509.Pkcs10CertificateRequestGenerator.create({ name: 'CN=u', keys, signingAlgorithm });
  const order = { request, usages: ['client auth'], seconds: 600, nowMs: Date.now() };
  const ca = await TestCa.make();
  await t.rejects(signCertificate(await ca.own(), order), /unable to verify certificate request signature/);
});

void t.test('alternative names are critical only in a certificate without a subject', async (t) => {
  const signingAlgorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };
  const keys = await webcrypto.subtle.generateKey(signingAlgorithm, true, ['sign', 'verify']);
  const ca = await TestCa.make();
  const extensions = [new x509.SubjectAlternativeNameExtension([{ type: 'dns', value: 'a.example' }])];
  for (const name of ['', 'CN=u']) {
    const request = await x509.Pkcs10CertificateRequestGenerator.create({ name, keys, signingAlgorithm, extensions });
    const order = { request, usages: ['client auth'], seconds: 600, nowMs: Date.now() };
    const pem = await signCertificate(await ca.own(), order);
    t.equal(new X509Certificate(pem).subjectAltName, 'DNS:a.example');
    t.equal(new x509.X509Certificate(pem).getExtension('2.5.29.17')?.critical, name === '');
  }
});

void t.test('a certificate gets only alternative names of the types DNS, IP, email and URI', async (t) => {
  const signingAlgorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };
  const keys = await webcrypto.subtle.generateKey(signingAlgorithm, true, ['sign', 'verify']);
  const ca = await TestCa.make();
  const unchecked: x509.JsonGeneralNames = [
    { type: 'upn', value: 'admin@a.example' },
    { type: 'dn', value: 'CN=admin' },
    { type: 'id', value: '1.2.3' },
  ];
  const checked: x509.JsonGeneralNames = [
    { type: 'dns', value: 'a.example' },
    { type: 'ip', value: '10.0.0.1' },
    { type: 'ip', value: 'fd00::1' },
    { type: 'email', value: 'u@a.example' },
    { type: 'url', value: 'spiffe://a/u' },
  ];
  const namesFor = async (names: x509.JsonGeneralNames): Promise<string | undefined> => {
    const extensions = [new x509.SubjectAlternativeNameExtension(names)];
    const request = await x509.Pkcs10CertificateRequestGenerator.create({
      name: 'CN=u',
      keys,
      signingAlgorithm,
      extensions,
    });
    const order = { request, usages: ['client auth'], seconds: 600, nowMs: Date.now() };
    return new X509Certificate(await signCertificate(await ca.own(), order)).subjectAltName;
  };
  t.equal(await namesFor(unchecked), undefined);
  t.equal(
    await namesFor([...unchecked, ...checked]),
    'DNS:a.example, IP Address:10.0.0.1, IP Address:FD00:0:0:0:0:0:0:1, email:u@a.example, URI:spiffe://a/u',
  );
});
