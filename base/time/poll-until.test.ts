import t from 'tap';
import { pollUntil } from './poll-until.ts';

const hourMs = 3_600_000;

void t.test('pollUntil ends on success, a timeout, an abort or an error', async (t) => {
  let calls = 0;
  t.equal(await pollUntil(() => Promise.resolve(++calls === 3), hourMs, 1), true);
  t.equal(await pollUntil(() => true, 0, hourMs), true, 'it checks once even without time');
  t.equal(await pollUntil(() => false, 5, 1), false);
  t.equal(await pollUntil(() => false, hourMs, hourMs, { signal: abortedSoon() }), false, 'an abort ends the pause');
  await t.rejects(
    pollUntil(() => Promise.reject(new Error('broken')), hourMs, 1),
    /broken/,
  );
});

function abortedSoon(): AbortSignal {
  const controller = new AbortController();
  setImmediate(() => controller.abort());
  return controller.signal;
}
