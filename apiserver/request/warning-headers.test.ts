import t from 'tap';
import { warningHeaders } from './warning-headers.ts';

void t.test('warningHeaders quotes messages and removes line breaks', (t) => {
  t.strictSame(warningHeaders(['say "a\\b"\nand more']), ['299 - "say \\"a\\\\b\\" and more"']);
  t.strictSame(
    warningHeaders(['a\0b\u{1f4a5}']),
    [`299 - "a b${Buffer.from('\u{1f4a5}').toString('latin1')}"`],
    'non-ASCII characters are sent as UTF-8 bytes',
  );
  t.end();
});

void t.test('warningHeaders shortens warnings only if their total length exceeds the limit', (t) => {
  const long = 'x'.repeat(1000);
  t.strictSame(warningHeaders([long, 'y']), [`299 - "${long}"`, '299 - "y"']);
  const cut = warningHeaders(Array.from({ length: 40 }, (_, i) => `${i}${long}`));
  t.equal(cut.length, 16, 'only 16 warnings of 256 characters fit within the limit');
  t.equal(cut[0]?.length, 256 + '299 - ""'.length);
  t.end();
});
