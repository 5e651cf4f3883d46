import t from 'tap';
import { trendsOf } from './growth.ts';

const cases: Readonly<Record<string, [megabytesAt: (minute: number) => number, grows: boolean]>> = {
  'a steady level': [() => 200, false],
  'a rise that ends in the first half': [(minute) => 100 + 10 * Math.min(minute, 25), false],
  'a sawtooth': [(minute) => 200 + 20 * (minute % 5), false],
  'one peak at the end': [(minute) => (minute > 57 ? 900 : 200), false],
  'a leak of a megabyte a minute': [(minute) => 200 + minute, true],
  'a leak hidden by a sawtooth': [(minute) => 200 + 20 * (minute % 5) + 2 * minute, true],
};

for (const [name, [megabytesAt, grows]] of Object.entries(cases)) {
  void t.test(`${name} ${grows ? 'counts' : 'does not count'} as growth`, async (t) => {
    const samples = Array.from({ length: 60 }, (_, minute) => [
      { of: 'replica-1', unit: 'MB of memory' as const, value: megabytesAt(minute) },
    ]);
    t.strictSame(
      trendsOf(samples).map((trend) => trend.grows),
      [grows],
    );
  });
}
