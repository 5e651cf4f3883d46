import t from 'tap';
import { crc32c, flippedByte } from './crc32c.ts';

/** RFC 3720, appendix B.4 (which lists the bytes of the checksum in wire order). */
const cases: readonly [name: string, bytes: Uint8Array, crc: number][] = [
  ['32 zeros', new Uint8Array(32), 0x8a9136aa],
  ['32 ones', new Uint8Array(32).fill(0xff), 0x62a8ab43],
  ['32 ascending', Uint8Array.from({ length: 32 }, (_, i) => i), 0x46dd794e],
  ['32 descending', Uint8Array.from({ length: 32 }, (_, i) => 31 - i), 0x113fdb5c],
  ['123456789', new TextEncoder().encode('123456789'), 0xe3069283],
  ['nothing', new Uint8Array(0), 0],
];

void t.test('crc32c gives the checksums of RFC 3720', (t) => {
  for (const [name, bytes, crc] of cases) t.equal(crc32c(bytes), crc, name);
  t.end();
});

void t.test('crc32c gives the same checksum if the input is passed in two parts, split anywhere', (t) => {
  const bytes = Uint8Array.from({ length: 120 }, (_, i) => i * 7);
  for (let at = 0; at <= bytes.length; at++) {
    t.equal(crc32c(bytes.subarray(at), crc32c(bytes.subarray(0, at))), crc32c(bytes), `split at ${at}`);
  }
  t.end();
});

void t.test('flippedByte locates a single flipped bit, and returns -1 for more damage', (t) => {
  const bytes = Uint8Array.from({ length: 30 }, (_, i) => i * 7);
  const sound = crc32c(bytes);
  for (let at = 0; at < bytes.length; at++) {
    bytes[at]! ^= 1 << (at % 8);
    t.equal(flippedByte(bytes.length, (crc32c(bytes) ^ sound) >>> 0), at);
    bytes[at]! ^= 1 << (at % 8);
  }
  bytes[3]! ^= 0x11;
  t.equal(flippedByte(bytes.length, (crc32c(bytes) ^ sound) >>> 0), -1);
  t.end();
});
