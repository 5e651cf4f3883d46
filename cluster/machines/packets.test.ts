import t from 'tap';
import { parseIp } from '../../base/net/ip-address.ts';
import { seededRandom } from '../../base/random.ts';
import { PacketRoutes, PacketSplitter, framed, rangesOf } from './packets.ts';

function packetTo(address: string): Buffer {
  const isV6 = address.includes(':');
  const packet = Buffer.alloc(22 + (isV6 ? 40 : 20));
  packet.writeUInt16BE(isV6 ? 0x86dd : 0x0800, 20);
  packet.set(parseIp(address)!, 22 + (isV6 ? 24 : 16));
  return packet;
}

const routes = new PacketRoutes([
  {
    to: 'b',
    ranges: rangesOf({ podCidr: '10.244.2.0/24,fd00:10:244:2::/64', addresses: ['10.95.0.3', 'fd00:10:95::3'] }),
  },
  { to: 'c', ranges: rangesOf({ podCidr: '10.244.3.0/24', addresses: ['10.95.0.4'] }) },
]);

void t.test('a packet is routed to the machine that hosts its destination pod or node', (t) => {
  const addresses = [
    '10.244.2.9',
    '10.95.0.3',
    'fd00:10:244:2::9',
    'fd00:10:95::3',
    '10.244.3.1',
    '10.244.4.1',
    '10.95.0.5',
    'af4:200::',
  ];
  t.strictSame(
    addresses.map((address) => routes.find(packetTo(address))),
    ['b', 'b', 'b', 'b', 'c', undefined, undefined, undefined],
  );
  const whole = packetTo('10.244.2.9');
  t.strictSame(
    [...whole.keys()].filter((length) => routes.find(whole.subarray(0, length))),
    [],
    'a truncated packet is dropped',
  );
  t.end();
});

void t.test('packets arrive whole no matter how the stream is split, and random bytes do no harm', (t) => {
  const random = seededRandom(3);
  const noise = (length: number) => Buffer.from(Array.from({ length }, () => random.below(256)));
  for (let round = 0; round < 30; round++) {
    const sent = Array.from({ length: 20 }, () => noise(random.below(round * 20 + 2)));
    const bytes = Buffer.concat(sent.flatMap(framed));
    const got: Buffer[] = [];
    const splitter = new PacketSplitter((packet) => void (routes.find(packet), got.push(packet)));
    for (let at = 0; at < bytes.length;) splitter.push(bytes.subarray(at, (at += 1 + random.below(round * 40 + 2))));
    t.strictSame(
      got.map((packet) => packet.toString('hex')),
      sent.flatMap((packet) => packet.toString('hex') || []),
    );
    splitter.push(noise(5000));
  }
  t.end();
});
