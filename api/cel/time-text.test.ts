import t from 'tap';
import { localDate, parseDuration, parseSchemaDuration, parseTimestamp } from './time-text.ts';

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

void t.test('a local time follows the offset that its zone had at that time', (t) => {
  const cases = [
    ['2026-07-01T00:00:00Z', 'America/St_Johns', '2026-06-30T21:30:00'],
    ['2026-01-01T00:00:00Z', 'Europe/London', '2026-01-01T00:00:00'],
    ['2026-01-01T00:00:00Z', 'Asia/Kathmandu', '2026-01-01T05:45:00'],
    ['1850-01-01T12:00:00Z', 'America/New_York', '1850-01-01T07:03:58'],
  ] as const;
  for (const [utc, zone, local] of cases) {
    t.equal(localDate(parseTimestamp(utc)!, zone).toISOString(), `${local}.000Z`, zone);
  }
  t.throws(() => localDate(parseTimestamp(cases[0][0])!, 'Mars/Olympus'), /unknown time zone Mars\/Olympus/);
  t.end();
});
