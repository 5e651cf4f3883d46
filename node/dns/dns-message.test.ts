import t from 'tap';
import { answerBytesMax, failureOf, framed, isQuery, messageReader } from './dns-message.ts';

/** asks for the address of `a.example` */
const query = Buffer.from('1234010000010000000000000161076578616d706c650000010001', 'hex');
const withOpt = Buffer.concat([query, Buffer.from('0000290500000000000000', 'hex')]);
withOpt[11] = 1;
const answer = (bytes: number): Buffer => {
  const message = Buffer.concat([query, Buffer.alloc(bytes - query.length, 7)]);
  message[2] = 0x81;
  message[7] = 3;
  return message;
};

const messages = [
  { name: 'a query', message: query, is: true },
  { name: 'a query with EDNS', message: withOpt, is: true },
  { name: 'an answer', message: answer(100), is: false },
  { name: 'an empty message', message: Buffer.alloc(0), is: false },
  { name: 'a header alone', message: query.subarray(0, 12), is: false },
  { name: 'a name that is cut off', message: query.subarray(0, 20), is: false },
  {
    name: 'a name that points to itself',
    message: Buffer.concat([query.subarray(0, 12), Buffer.from([192, 12, 0, 1, 0, 1])]),
    is: false,
  },
];
for (const { name, message, is } of messages) {
  void t.test(`isQuery: ${name}`, (t) => {
    t.equal(isQuery(message), is);
    t.end();
  });
}

void t.test('answerBytesMax comes from the client’s EDNS record', (t) => {
  t.equal(answerBytesMax(query), 512);
  t.equal(answerBytesMax(withOpt), 1280);
  t.end();
});

void t.test('failureOf answers the same question with SERVFAIL', (t) => {
  t.equal(failureOf(withOpt).toString('hex'), '1234818200010000000000000161076578616d706c650000010001');
  t.end();
});

void t.test('messageReader reassembles messages from chunks of any size', (t) => {
  const stream = Buffer.concat([framed(query), framed(withOpt), framed(query)]);
  for (const size of [1, 3, 30, stream.length]) {
    const found: Buffer[] = [];
    const read = messageReader((message) => found.push(message));
    for (let at = 0; at < stream.length; at += size) read(stream.subarray(at, at + size));
    t.strictSame(found, [query, withOpt, query], `${size} bytes at a time`);
  }
  t.end();
});
