import { fileURLToPath } from 'node:url';
import t from 'tap';
import { sleep, systemClock } from '../../../base/clock.ts';
import { silentLog } from '../../../base/log.ts';
import { leadInThread } from './lead-in-thread.ts';

const file = fileURLToPath(new URL('testing/thread.mjs', import.meta.url));

function lead(behaviour: string, signal: AbortSignal, graceMs = 60_000): Promise<void> {
  const task = { loop: 'scheduler', component: 'test', servers: [], certificate: { cert: '', key: '' } } as const;
  return leadInThread({ ...task, userAgent: behaviour }, signal, { file, graceMs, log: silentLog });
}

void t.test(
  'leadInThread rejects when the thread fails or ends by itself, so that the Lease is released',
  async (t) => {
    const { signal } = new AbortController();
    await t.rejects(lead('fails', signal), /a fault of a controller/);
    await t.rejects(lead('ends', signal), /the thread exited/);
  },
);

void t.test('leadInThread resolves once the leadership has ended and the thread has stopped', async () => {
  const term = new AbortController();
  const led = lead('stops', term.signal);
  await sleep(50);
  term.abort();
  await led;
  await lead('stops', term.signal); // the leadership ended before the thread started
});

void t.test(
  'leadInThread terminates a thread that is still busy after the leadership ends, without blocking this process',
  async (t) => {
    const term = new AbortController();
    const led = lead('computes', term.signal, 300);
    let turns = 0;
    const cancel = systemClock.every(10, () => turns++);
    await sleep(300);
    term.abort();
    await led;
    cancel();
    t.ok(turns > 3, `${turns} turns`);
  },
);
