import t from 'tap';
import { seededRandom } from '../../base/random.ts';
import { duration } from '../../cluster/state/config/config-schema.ts';
import { readDuration } from '../flags/flags.ts';
import { sinceSecondsOf } from '../logs/line-filter.ts';
import { createProgram } from '../program.ts';
import { timeOf } from './fault-flags.ts';

const options = createProgram().commands.flatMap((command) => command.options);
const flag = (name: string) => (text: string) => options.find(({ long }) => long === name)!.parseArg!(text, 0);
const readers = [
  flag('--every'),
  flag('--drain-timeout'),
  (text: string) => timeOf('--time', text, 1, 1e10),
  (text: string) => sinceSecondsOf(text)! * 1000,
];

void t.test("Kuorum's own flags and config keys all accept the same duration syntax", (t) => {
  const random = seededRandom(1);
  for (let round = 0; round < 20; round++) {
    const days = (1 + random.below(20)) / 2;
    const minutes = random.below(3) * 45;
    const text = `${days}${['d', 'D', 'd '][random.below(3)]}${minutes === 0 ? '' : `${minutes}m`}`;
    const ms = (days * 1440 + minutes) * 60_000;
    for (const read of readers) t.equal(read(text), ms, text);
    t.strictSame(duration(0, 0, 1e10).read(text), { value: ms });
  }
  for (const text of ['', 'd', '1d0', '-1d', '1day'])
    for (const read of readers) t.throws(() => read(text), /must be a duration/, text);
  t.equal(flag('--drain-timeout')('5'), 5000, 'a number means seconds');
  t.throws(() => readDuration('node-monitor-period', '1d'), /invalid argument/, "Kubernetes' flags do not accept days");
  t.end();
});
