import t from 'tap';
import { seededRandom } from '../../base/random.ts';
import { formatMicroTime, formatTime, parseMicroTime, parseTime, isDate, timeMsOf } from './time.ts';

void t.test('timeMsOf agrees with Date on every day that exists, and refuses the others', async (t) => {
  const random = seededRandom(1);
  const digits = (below: number, width = 2) => String(random.below(below)).padStart(width, '0');
  const wrong = [];
  let refused = 0;
  for (let round = 0; round < 5000; round++) {
    const day = `${digits(10_000, 4)}-${digits(14)}-${digits(33)}`;
    const zone = round % 2 === 0 ? 'Z' : `-${digits(13)}:${digits(60)}`;
    const text = `${day}T${digits(24)}:${digits(60)}:${digits(60)}.${digits(1000, 3)}${zone}`;
    const exists = new Date(day).toJSON()?.startsWith(day) ?? false;
    if (!exists) refused++;
    if (isDate(day) !== exists || !Object.is(timeMsOf(text), exists ? Date.parse(text) : NaN)) wrong.push(text);
  }
  t.strictSame(wrong, []);
  t.ok(refused > 500 && refused < 2500, 'both kinds of days were tried');
});

void t.test('a time in the normal form parses to the same instant as with an offset of zero', async (t) => {
  const random = seededRandom(2);
  const wrong = [];
  for (let round = 0; round < 2000; round++) {
    const instant = { seconds: (random.below(400) - 100) * 1e8 + random.below(1e8), nanos: random.below(1e6) * 1000 };
    for (const [text, parse] of [
      [formatTime(instant), parseTime],
      [formatMicroTime(instant), parseMicroTime],
    ] as const) {
      if (JSON.stringify(parse(text)) !== JSON.stringify(parse(text.replace('Z', '+00:00')))) wrong.push(text);
    }
  }
  t.strictSame(wrong, []);
});

void t.test('timeMsOf refuses formats that only Date.parse knows, and offsets out of range', async (t) => {
  for (const text of [
    '2099-01-01',
    '2099-01-01T00:00:00',
    '2099-01-01 00:00:00Z',
    'Jan 1 2099',
    '99',
    '',
    '2099-01-01T00:00:00+25:00',
    '2099-01-01T00:00:00+00:61',
  ]) {
    t.ok(Number.isNaN(timeMsOf(text)), text);
  }
});

void t.test('a time that RFC 3339 cannot express is written as the nearest one that it can', async (t) => {
  t.equal(formatTime(parseTime('9999-12-31T23:30:00-01:00')), '9999-12-31T23:59:59Z');
  t.equal(formatTime(parseTime('0000-01-01T00:30:00+01:00')), '0000-01-01T00:00:00Z');
  t.equal(formatTime({ seconds: Date.UTC(2027, 0), nanos: 0 }), '9999-12-31T23:59:59Z', 'milliseconds as seconds');
  t.equal(formatMicroTime({ seconds: 0, nanos: 1_500_000_000 }), '1970-01-01T00:00:01.500000Z');
  t.equal(formatMicroTime({ seconds: 0, nanos: -1000 }), '1969-12-31T23:59:59.999999Z');
});
