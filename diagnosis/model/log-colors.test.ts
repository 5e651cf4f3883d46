import t from 'tap';
import { logSpans, plainText } from './log-colors.ts';

void t.test('logSpans turns colour codes into styles', (t) => {
  t.strictSame(logSpans('a\x1b[1;31mb\x1b[mc'), [{ text: 'a' }, { text: 'b', isBold: true, color: 1 }, { text: 'c' }]);
  t.strictSame(
    logSpans('\x1b[38;5;46ma\x1b[38;2;0;0;200mb\x1b[48;5;1;93mc').map(({ color }) => color),
    [2, 4, 3],
  );
  t.end();
});

void t.test('plainText drops escape sequences for the window title, the clipboard and the cursor', (t) => {
  t.equal(plainText('\x1b]0;title\x07a\x1b[2J\x1b[Hb\x1b]52;c;aGk=\x1b\\c\x1b(B<b>日本語'), 'abc<b>日本語');
  t.end();
});
