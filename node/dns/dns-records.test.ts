import { decode, encode, type Answer, type Question } from 'dns-packet';
import t from 'tap';
import { answerBytesMax, isTruncated } from './dns-message.ts';
import { truncate, withShortNames } from './dns-records.ts';

const question: Question = { type: 'SRV', name: '_http._tcp.db.shop.svc.cluster.local' };
const opt: Answer = {
  type: 'OPT',
  name: '.',
  udpPayloadSize: 1232,
  extendedRcode: 0,
  ednsVersion: 0,
  flags: 0,
  flag_do: false,
  options: [],
};
const query = (more: Answer[] = []): Buffer =>
  encode({ type: 'query', id: 1, questions: [question], additionals: more });
const host = (i: number): string => `db-${i}.db.shop.svc.cluster.local`;
const numbers = (count: number): number[] => Array.from({ length: count }, (_, i) => i);
const answerOf = (count: number): Buffer =>
  encode({
    type: 'response',
    id: 1,
    questions: [question],
    answers: numbers(count).map((i) => ({
      type: 'SRV',
      name: question.name,
      ttl: 5,
      data: { priority: 0, weight: 100, port: 80, target: host(i) },
    })),
    additionals: [
      ...numbers(count).map((i): Answer => ({ type: 'A', name: host(i), ttl: 5, data: '10.244.1.5' })),
      opt,
    ],
  });

void t.test('withShortNames compresses a message without changing its records', (t) => {
  const long = answerOf(400); // longer than the 16 KiB that compression pointers can address
  const short = withShortNames(long);
  t.ok(short.length < long.length * 0.7, `${long.length} → ${short.length} bytes`);
  t.strictSame({ ...decode(short) }, { ...decode(long) });
  t.end();
});

void t.test('an answer that is too long for UDP keeps the records that fit, and is marked as truncated', (t) => {
  const cases = [
    { name: 'all fits', count: 2, query: query(), answers: 2, isCut: false },
    { name: 'without EDNS', count: 20, query: query(), answers: 8, isCut: true },
    { name: 'with EDNS', count: 40, query: query([opt]), answers: 23, isCut: true },
    {
      name: 'dropping only additional records is not truncation',
      count: 14,
      query: query([opt]),
      answers: 14,
      isCut: false,
    },
  ];
  for (const { name, count, query, answers, isCut } of cases) {
    const short = truncate(withShortNames(answerOf(count)), answerBytesMax(query));
    const { answers: kept = [], additionals = [] } = decode(short);
    t.equal(kept.length, answers, name);
    t.equal(isTruncated(short), isCut, name);
    t.equal(additionals.at(-1)?.type, 'OPT', name);
  }
  t.end();
});

void t.test('a malformed answer is truncated to its question section', (t) => {
  const bad = Buffer.concat([answerOf(0).subarray(0, 54), Buffer.alloc(700, 7)]);
  bad.writeUInt16BE(3, 6);
  const short = truncate(bad, 512);
  t.ok(isTruncated(short));
  t.equal(short.length, query().length);
  t.end();
});
