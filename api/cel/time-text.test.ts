import t from 'tap';
import { parseDuration, parseSchemaDuration } from './time-text.ts';

void t.test('a duration field accepts days, weeks and spelled-out units', (t) => {
  const same = {
    '1h30m': '90m',
    '7d': '168h',
    '2W': '336h',
    '1 hour 5 minutes': '65m',
    '1d12h': '36h',
    '3 millis': '3ms',
  };
  for (const [text, plain] of Object.entries(same)) t.strictSame(parseSchemaDuration(text), parseDuration(plain), text);
  for (const text of ['', 'soon', '5 miles', '7']) t.equal(parseSchemaDuration(text), undefined, text);
  t.end();
});
