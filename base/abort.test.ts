import { getEventListeners } from 'node:events';
import t from 'tap';
import { unlessAborted } from './abort.ts';

void t.test('unlessAborted stops waiting, whether the signal aborts before the call or after it', async (t) => {
  const endless = new Promise(() => {});
  const reason = new Error('deleted');
  const controller = new AbortController();
  const waiting = unlessAborted(endless, controller.signal);
  controller.abort(reason);
  await t.rejects(waiting, reason);
  await t.rejects(unlessAborted(endless, controller.signal), reason);
});

void t.test('unlessAborted passes on the outcome of the work, and leaves no listener', async (t) => {
  const { signal } = new AbortController();
  t.equal(await unlessAborted(Promise.resolve(1), signal), 1);
  await t.rejects(unlessAborted(Promise.reject(new Error('failed')), signal), { message: 'failed' });
  t.strictSame(getEventListeners(signal, 'abort'), []);
});
