import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { connect, createServer } from 'node:tls';
import t from 'tap';
import { silentLog } from '../../base/log.ts';
import { TestCa } from '../../testing/certificates.ts';
import { CertificateRenewal } from './certificate-renewal.ts';

void t.test('SNI prefers exact names to wildcards, then configured names, then the first certificate', async (t) => {
  const ca = await TestCa.make();
  const named = async (id: string, ...names: string[]) => ({ ...(await ca.issue(`CN=${id}`)), names });
  const sni = [
    await ca.issue('CN=localhost'),
    await named('first', 'a.test', 'localhost'),
    await named('wildcard', '*.test'),
    await named('last', 'a.test', 'b.test'),
    await named('other-wildcard', '*.test'),
  ];
  const server = createServer((socket) => socket.end());
  const renewal = new CertificateRenewal(server, { ...(await ca.issue('CN=default')), sni }, [], silentLog);
  t.teardown(() => {
    renewal.stop();
    server.close();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const expected = { 'a.test': 'first', localhost: 'first', 'b.test': 'last', 'c.test': 'wildcard', other: 'default' };
  for (const [servername, id] of Object.entries(expected)) {
    const socket = connect({ host: '127.0.0.1', port, servername, rejectUnauthorized: false });
    await once(socket, 'secureConnect');
    t.equal(socket.getPeerCertificate().subject.CN, id, servername);
    await once(socket.resume(), 'close');
  }
});
