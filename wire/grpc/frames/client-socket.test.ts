import { once } from 'node:events';
import { type AddressInfo, connect } from 'node:net';
import { createServer } from 'node:tls';
import t from 'tap';
import { hostPort } from '../../../base/net/host-port.ts';
import { seededRandom } from '../../../base/random.ts';
import { createCa, issueCertificate } from '../../../base/crypto/certificate.ts';
import { pemTls } from '../tls.ts';
import { openSocket } from './client-socket.ts';

const hosts = ['localhost', 'store.test', '127.0.0.1', '192.0.2.7', '2001:db8::7'];

void t.test('through a tunnel, a server is trusted exactly if its certificate names the host of the URL', async (t) => {
  const random = seededRandom(1);
  const ca = await createCa('test', 1);
  for (let round = 0; round < 8; round++) {
    const names = ['other.test', ...hosts.filter(() => random.below(2) === 0)];
    const pair = await issueCertificate(ca, { commonName: 'store', names, usages: ['server'] }, 1);
    const server = createServer(pair, (socket) => socket.on('error', () => {}).resume()).listen(0, '127.0.0.1');
    t.teardown(() => server.close());
    await once(server, 'listening');
    const tunnel = () => connect((server.address() as AddressInfo).port, '127.0.0.1');
    for (const host of hosts) {
      const socket = openSocket(`https://${hostPort(host, 2379)}`, pemTls({ ca: ca.cert }), tunnel);
      const handshake = once(socket, 'secureConnect');
      const title = `${host}, with a certificate for ${names.join(', ')}`;
      if (names.includes(host)) await t.resolves(handshake, title);
      else await t.rejects(handshake, { code: 'ERR_TLS_CERT_ALTNAME_INVALID' }, title);
      socket.destroy();
    }
  }
});
