import t from 'tap';
import { sizeText } from './size-text.ts';

void t.test('sizeText chooses the unit and the decimals after rounding', async (t) => {
  const sizes = [0, 99_949, 99_950, 999_499, 999_500, 12_340_000, 999_500_000];
  t.strictSame(sizes.map(sizeText), ['0.0 kB', '99.9 kB', '100 kB', '999 kB', '1.0 MB', '12.3 MB', '1.0 GB']);
});
