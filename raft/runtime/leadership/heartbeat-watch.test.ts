import t from 'tap';
import type { Clock } from '../../../base/clock.ts';
import { silentLog, type Log } from '../../../base/log.ts';
import type { Message } from '../../core/types.ts';
import { HeartbeatWatch } from './heartbeat-watch.ts';

void t.test('HeartbeatWatch warns of a late heartbeat, but not of the longer intervals of an idle leader', (t) => {
  let nowMs = 0;
  const warnings: object[] = [];
  const log = { ...silentLog, warn: (fields: object) => void warnings.push(fields) } as unknown as Log;
  const clock = { monotonicMs: () => nowMs } as Clock;
  const watch = new HeartbeatWatch(clock, log, { heartbeatMs: 100, electionMs: 1000 });
  const heartbeat = { type: 'heartbeat', from: 'a', term: 1 } as Message;
  for (const gapMs of [0, 100, 500, 550, 900]) {
    nowMs += gapMs;
    watch.onMessages([heartbeat]);
  }
  t.strictSame(warnings, [{ leader: 'a', term: 1, gapMs: 900 }]);
  t.equal(watch.gapMaxMs, 900);
  t.end();
});
