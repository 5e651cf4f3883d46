import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { seededRandom } from '../../base/random.ts';
import { PodDevice } from './pod-device.ts';

const skip = process.platform !== 'linux' && 'needs Linux';

/** Acts like `ip -batch`, with a file for each route. It fails at the range that the file `fails` names. */
const nsenter = `#!/bin/sh
cd "\${0%/*}"; read -r fails <fails
while read -r _ verb range _ || [ -n "$verb" ]; do
  [ "$range" != "$fails" ] || { echo 'RTNETLINK answers: No buffer space available' >&2; exit 1; }
  if [ "$verb" = replace ]; then : >"routes/$range"
  elif ! rm "routes/$range" 2>/dev/null; then echo 'RTNETLINK answers: No such process' >&2; exit 1; fi
done`;

void t.test('the routes become exact, whichever commands have failed before', { skip }, async (t) => {
  const folder = t.testdir({ routes: {} });
  writeFileSync(join(folder, 'nsenter'), nsenter, { mode: 0o755 });
  const path = process.env['PATH'];
  process.env['PATH'] = `${folder}:${path}`;
  t.teardown(() => void (process.env['PATH'] = path));
  const device = Reflect.construct(PodDevice, [process.pid]) as PodDevice;
  const random = seededRandom(1);
  const all = ['a', 'b', 'c', 'd'];
  const some = (): string[] => all.filter(() => random.below(2) === 0);
  for (let round = 0; round < 20; round++) {
    writeFileSync(join(folder, 'fails'), all[random.below(all.length)]!);
    await device.route(some()).catch(() => {});
    writeFileSync(join(folder, 'fails'), '');
    const ranges = some();
    await device.route(ranges);
    t.strictSame(readdirSync(join(folder, 'routes')).sort(), ranges);
  }
});
