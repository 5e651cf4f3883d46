import { isIP } from 'node:net';
import t from 'tap';
import { seededRandom } from '../random.ts';
import { formatIp, parseIp } from './ip-address.ts';

void t.test('parseIp accepts the same addresses as Node.js, and formatIp round-trips them', (t) => {
  const random = seededRandom(1);
  const groups = ['0', '1', 'a0', 'FFFF', '1', '0', '', '1.2.3.4', '1.2.3', '12345', 'g'];
  const wrong: string[] = [];
  let valid = 0;
  for (let i = 0; i < 20_000; i++) {
    const text = Array.from({ length: 1 + random.below(9) }, () => groups[random.below(groups.length)]).join(':');
    const ip = parseIp(text);
    if ((ip !== undefined) !== (isIP(text) !== 0)) wrong.push(text);
    if (ip === undefined) continue;
    valid++;
    if (String(parseIp(formatIp(ip))) !== String(ip)) wrong.push(text);
  }
  t.strictSame(wrong, []);
  t.ok(valid > 500, `${valid} valid addresses`);
  t.end();
});
