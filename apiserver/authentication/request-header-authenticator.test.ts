import { once } from 'node:events';
import { createServer, connect, type DetailedPeerCertificate, type TLSSocket } from 'node:tls';
import type { AddressInfo } from 'node:net';
import t from 'tap';
import { systemClock } from '../../base/clock.ts';
import { TestCa, type KeyPair } from '../../testing/certificates.ts';
import { fakeContext } from '../testing/fake-context.ts';
import { authoritiesOf } from './certificate-chain.ts';
import { RequestHeaderAuthenticator } from './request-header-authenticator.ts';
import { X509Authenticator } from './x509-authenticator.ts';

/** Returns the client certificate as seen by a server that trusts both CAs. */
async function presented(
  server: KeyPair,
  authorities: readonly string[],
  client: KeyPair,
): Promise<DetailedPeerCertificate> {
  const listening = createServer({ ...server, ca: [...authorities], requestCert: true, rejectUnauthorized: false });
  listening.listen(0, '127.0.0.1');
  await once(listening, 'listening');
  const socket = connect({ port: (listening.address() as AddressInfo).port, ca: [...authorities], ...client });
  const [accepted] = (await once(listening, 'secureConnection')) as [TLSSocket];
  const certificate = accepted.getPeerCertificate(true);
  socket.destroy();
  accepted.destroy();
  listening.close();
  return certificate;
}

const nowMs = (): number => systemClock.nowMs();

void t.test('RequestHeaderAuthenticator trusts identity headers only from an allowed front proxy', async (t) => {
  const front = await TestCa.make('CN=front');
  const clients = await TestCa.make('CN=clients');
  const server = await front.issue('CN=server');
  const authorities = [front.cert, clients.cert];
  const proxy = await presented(server, authorities, await front.issue('CN=front-proxy'));
  const other = await presented(server, authorities, await front.issue('CN=somebody'));
  const user = await presented(server, authorities, await clients.issue('CN=front-proxy'));
  const settings = {
    clientCa: front.cert,
    allowedNames: ['front-proxy'],
    usernameHeaders: ['X-Remote-User'],
    uidHeaders: ['X-Remote-Uid'],
    groupHeaders: ['X-Remote-Group'],
    extraHeaderPrefixes: ['X-Remote-Extra-'],
  };
  let cas = { front, clients };
  const authenticator = new RequestHeaderAuthenticator(settings, nowMs, () => cas.front.cert);
  const lines = ['X-Remote-User', 'jane', 'X-Remote-Group', 'a,b', 'X-Remote-Group', 'c'];
  const headers = { 'x-remote-user': 'jane', 'x-remote-group': 'a,b, c', 'x-remote-extra-acme.com%2fproject': 'p' };
  const rawHeaders = [...lines, 'X-Remote-Extra-Acme.com%2Fproject', 'p'];
  const asked = (clientCertificate: DetailedPeerCertificate | undefined) => ({
    ...fakeContext({ headers, clientCertificate }),
    rawHeaders,
  });

  t.strictSame(
    authenticator.authenticate(asked(proxy)),
    { name: 'jane', groups: ['a,b', 'c'], extra: { 'acme.com/project': ['p'] } },
    'the proxy names the user; a comma does not split a group',
  );
  t.equal(authenticator.authenticate(asked(undefined)), undefined, 'without a certificate the headers are ignored');
  t.equal(authenticator.authenticate(asked(other)), undefined, 'the CN is not in allowedNames');
  t.equal(authenticator.authenticate(asked(user)), undefined, 'the CN is allowed, but the CA is wrong');
  t.equal(authenticator.authenticate(fakeContext({ clientCertificate: proxy })), undefined, 'no user header');

  const x509 = new X509Authenticator(nowMs, () => authoritiesOf(cas.clients.cert));
  t.equal(x509.authenticate(asked(user))?.name, 'front-proxy');
  t.throws(
    () => x509.authenticate(asked(proxy)),
    { code: 401 },
    'the proxy’s certificate does not authenticate a user',
  );
  t.throws(() => x509.authenticate(asked(proxy)), { code: 401 }, 'a second attempt is refused too');

  // Each new connection has its own certificate object.
  cas = { front: clients, clients: front };
  t.equal(authenticator.authenticate(asked({ ...user }))?.name, 'jane', 'a proxy of the new CA');
  t.equal(authenticator.authenticate(asked({ ...proxy })), undefined, 'a proxy of the old CA');
  t.equal(x509.authenticate(asked({ ...other }))?.name, 'somebody', 'a user of the new CA');
  t.throws(() => x509.authenticate(asked({ ...user })), { code: 401 }, 'a user of the old CA');
});
