import t from 'tap';
import { packTogether, unpack } from './packed.ts';

void t.test('packTogether splits a long list into blocks, and each string stays readable', async (t) => {
  const all = Array.from({ length: 200 }, (_, i) => JSON.stringify({ i }));
  const packed = packTogether(all);
  t.strictSame(packed.map(unpack), all);
  t.ok(new Set(packed.map(({ texts }) => texts)).size > 1);
});
