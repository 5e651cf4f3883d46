import { createSocket } from 'node:dgram';
import { createServer } from 'node:net';
import { framed, messageReader } from '../../dns/dns-message.ts';

const nameEnd = (query: Buffer): number => {
  let at = 12;
  while (query[at] !== 0) at += (query[at] ?? 0) + 1;
  return at + 1;
};

function record(type: number, data: Buffer): Buffer {
  const head = Buffer.from([0xc0, 12, 0, type, 0, 1, 0, 0, 0, 60, 0, 0]);
  head.writeUInt16BE(data.length, 10);
  return Buffer.concat([head, data]);
}

/** Answers with long TXT records for `big.example`, and with the address 203.0.113.7 for all other names. */
function answerTo(query: Buffer): Buffer {
  const end = nameEnd(query) + 4;
  const isLong = query.includes('big');
  const text = Buffer.concat([Buffer.from([200]), Buffer.alloc(200, 'x')]);
  const records = isLong
    ? Array.from({ length: 40 }, () => record(16, text))
    : [record(1, Buffer.from([203, 0, 113, 7]))];
  const answer = Buffer.concat([query.subarray(0, end), ...records]);
  answer.writeUInt16BE(0x8180, 2);
  answer.writeUInt16BE(records.length, 6);
  answer.fill(0, 8, 12);
  return answer;
}

/** A nameserver on port 53 of `address`, by UDP and TCP. */
export function startDnsServer(address: string): void {
  const udp = createSocket('udp4');
  udp.on('message', (query, { port, address: client }) => {
    const answer = answerTo(query);
    if (answer.length > 512) {
      const short = Buffer.from(answer.subarray(0, nameEnd(query) + 4));
      short.writeUInt16BE(0x8380, 2);
      short.writeUInt16BE(0, 6);
      udp.send(short, port, client);
    } else udp.send(answer, port, client);
  });
  udp.bind(53, address);
  createServer((client) => {
    client.on(
      'data',
      messageReader((query) => client.write(framed(answerTo(query)))),
    );
    client.on('error', () => client.destroy());
  }).listen(53, address);
}
