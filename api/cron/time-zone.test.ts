import t from 'tap';
import { ownTimeZone, zoneOffsetMs } from './time-zone.ts';

void t.test('every TZ gives a zone that schedules can use', async (t) => {
  const { TZ } = process.env;
  t.teardown(() => void (TZ === undefined ? delete process.env['TZ'] : (process.env['TZ'] = TZ)));
  const hoursByTz = { '': 0, 'GMT+3': 0, nowhere: 0, 'Asia/Tokyo': 9 };
  for (const [tz, hours] of Object.entries(hoursByTz)) {
    process.env['TZ'] = tz;
    t.equal(zoneOffsetMs(0, ownTimeZone()), hours * 3_600_000, `TZ=${tz}`);
  }
});
