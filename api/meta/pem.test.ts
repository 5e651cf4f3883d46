import t from 'tap';
import { certificateRequestIn, pemBlocks } from './pem.ts';

const block = (type: string, body: string, end = type): string =>
  `-----BEGIN ${type}-----${body}-----END ${end}-----\n`;

void t.test('pemBlocks finds blocks with matching BEGIN and END lines', (t) => {
  const text = `${block('A', 'x', 'B')}-----BEGIN A-----${block('A', 'y')}text ${block('B', 'z')}-----BEGIN C-----`;
  t.strictSame(
    [...pemBlocks(text)],
    [
      { type: 'A', body: 'y' },
      { type: 'B', body: 'z' },
    ],
  );
  t.end();
});

void t.test('certificateRequestIn requires the first PEM block to be a well-formed certificate request', (t) => {
  const request = block('CERTIFICATE REQUEST', '\nAA\nBB\n');
  t.equal(certificateRequestIn(request), 'AABB');
  t.equal(certificateRequestIn(block('CERTIFICATE REQUEST', '\nX: y\n\nAA\n') + request), undefined);
  t.equal(certificateRequestIn(block('CERTIFICATE REQUEST', '\xa0AA')), undefined);
  t.equal(certificateRequestIn(block('CERTIFICATE', 'AA') + request), undefined);
  t.end();
});
