import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { connect, createServer } from 'node:tls';
import t from 'tap';
import { systemClock } from '../../base/clock.ts';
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
  const main = await ca.issue('CN=default');
  const timers = t.capture(systemClock, 'every', () => () => {});
  const renewed = () => ({ ...main, sni: sni.slice(2, 3) });
  const renewal = new CertificateRenewal(server, { ...main, sni, renewed }, [], silentLog);
  t.teardown(() => {
    renewal.stop();
    server.close();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const expectServed = async (expected: Record<string, string>): Promise<void> => {
    for (const [servername, id] of Object.entries(expected)) {
      const socket = connect({ host: '127.0.0.1', port, servername, rejectUnauthorized: false });
      await once(socket, 'secureConnect');
      t.equal(socket.getPeerCertificate().subject.CN, id, servername);
      await once(socket.resume(), 'close');
    }
  };
  await expectServed({
    'a.test': 'first',
    localhost: 'first',
    'b.test': 'last',
    'c.test': 'wildcard',
    other: 'default',
  });
  const [, reload] = timers()[0]!.args;
  reload();
  await expectServed({ 'a.test': 'wildcard', localhost: 'default' });
});
