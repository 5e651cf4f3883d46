import { PassThrough } from 'node:stream';
import t from 'tap';
import { seededRandom } from '../../base/random.ts';
import { UserError } from '../../base/user-error.ts';
import { isAddresses, mergeAddresses } from './addresses.ts';
import { readMessage, sendMessage } from './messages.ts';
import { isTable } from './shapes.ts';
import { parseToken, tokenText } from './token.ts';

const k1 = 'k'.repeat(43);
const k2 = 'l'.repeat(43);
const token = {
  hosts: ['198.51.100.1', 'fd00::1', 'a.example'],
  port: 6445,
  key: k1,
  secret: k2,
  isReplica: true,
  untilMs: 5,
};

void t.test('a token still parses after mail or chat has added line breaks and quotes', (t) => {
  const text = tokenText(token);
  const pasted = [
    text,
    `“${text}”`,
    ` "${text}"\r\n`,
    `npx kuorum join ${text}`,
    `\uFEFF${text.replace(/.{60}/g, '$&\r\n  ')}`,
  ];
  for (const each of pasted) t.strictSame(parseToken(each), token);
  const wrong = [
    '',
    text.slice(0, -9),
    text.slice(1),
    'abcdef.0123456789abcdef',
    text.repeat(100),
    tokenText({ ...token, key: '' }),
  ];
  for (const each of wrong) t.throws(() => parseToken(each), /incomplete or invalid/);
  t.end();
});

void t.test('a randomly corrupted token is either refused or parsed into a well-formed token', (t) => {
  const random = seededRandom(1);
  const outcomes = new Set<string>();
  for (let round = 0; round < 3000; round++) {
    const bytes = Buffer.from(tokenText(token));
    for (let n = random.below(3); n >= 0; n--) bytes[random.below(bytes.length)] = 32 + random.below(95);
    try {
      const parsed = parseToken(bytes.toString());
      outcomes.add(parseToken(tokenText(parsed)).key.length === 43 ? 'token' : 'no key');
    } catch (error) {
      outcomes.add(error instanceof UserError ? 'refused' : String(error));
    }
  }
  t.strictSame([...outcomes].sort(), ['refused', 'token']);
  t.end();
});

void t.test('machine tables and address records with any one invalid value are refused', (t) => {
  const machine = { name: 'a', key: k1, replicas: [1], nodes: [2], isLearner: false, isFirst: true };
  const samples = [
    [isTable, { id: k1, version: 1, machines: [machine], removed: [k2] }],
    [isAddresses, [{ key: k1, stamp: 1, hosts: ['a'], port: 1 }]],
  ] as const;
  const wrong = [null, -1, 1.5, 1e300, '', '../x y', 'x'.repeat(300), {}, [null], Array(1000).fill(1)];
  for (const [fits, sample] of samples) {
    t.ok(fits(sample));
    let places = 0;
    JSON.stringify(sample, (_, value) => (places++, value));
    const accepted = wrong.flatMap((value) =>
      Array.from({ length: places }, (_, place) => {
        let at = 0;
        return JSON.parse(JSON.stringify(sample, (__, own) => (at++ === place ? value : own)));
      }).filter((changed) => fits(changed)),
    );
    t.strictSame(accepted, []);
  }
  t.end();
});

void t.test('readMessage reassembles messages from chunks of any size, and leaves later bytes unread', async (t) => {
  const random = seededRandom(2);
  for (let round = 0; round < 20; round++) {
    const messages = Array.from({ length: 3 }, () => ({ text: 'ü'.repeat(random.below(round * 2000 + 1)) }));
    const written = new PassThrough({ highWaterMark: 1 << 20 });
    for (const message of messages) sendMessage(written, message);
    const bytes = Buffer.concat([written.read(written.readableLength), Buffer.from('rest')]);
    const socket = new PassThrough();
    const reading = (async () => [await readMessage(socket), await readMessage(socket), await readMessage(socket)])();
    for (let at = 0; at < bytes.length; await new Promise(setImmediate)) {
      socket.write(bytes.subarray(at, (at += 1 + random.below(round * 500 + 3))));
    }
    t.strictSame([await reading, (await socket.end().toArray()).join('')], [messages, 'rest']);
  }
  await t.rejects(readMessage(new PassThrough(), 1), /no answer in time/);
});

void t.test('mergeAddresses keeps the newest record of each machine, and replaces our own if it is outdated', (t) => {
  const record = (key: string, stamp: number, host: string) => ({ key, stamp, hosts: [host], port: 1 });
  const own = { key: k1, hosts: ['new'], port: 1 };
  const heard = [record(k1, 4, 'old'), record(k2, 2, 'b2'), record(k2, 1, 'b1'), record('gone', 1, 'c')];
  const merged = mergeAddresses(heard, [k1, k2], own);
  t.strictSame(merged, [record(k1, 5, 'new'), record(k2, 2, 'b2')]);
  t.strictSame(mergeAddresses([...merged, ...heard], [k1, k2], own), merged);
  t.end();
});
