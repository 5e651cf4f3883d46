import t from 'tap';
import { ageText } from './age.ts';

const ages: Readonly<Record<number, string>> = {
  [-5]: '0s',
  0: '0s',
  59: '59s',
  60: '1m',
  100: '1m',
  599: '9m',
  3600: '1h',
  7800: '2h10m',
  36_060: '10h',
  86_400: '1d',
  90_000: '1d1h',
  864_000: '10d',
};
for (const [seconds, text] of Object.entries(ages)) t.equal(ageText(Number(seconds) * 1000), text, `${seconds} s`);
