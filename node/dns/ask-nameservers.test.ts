import t from 'tap';
import { askNameservers } from './ask-nameservers.ts';

void t.test('askNameservers answers SERVFAIL if no nameserver is reachable', async (t) => {
  const query = Buffer.from('1234010000010000000000000568656c6c6f0000010001', 'hex');
  // the kernel refuses to connect to the broadcast address, so no packet is sent
  const answer = await askNameservers(query, ['255.255.255.255']);
  t.equal(answer.readUInt16BE(0), 0x1234);
  t.equal(answer.readUInt16BE(2) & 0x800f, 0x8002);
});
