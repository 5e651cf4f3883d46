import { PassThrough } from 'node:stream';
import t from 'tap';
import { systemClock } from '../../../base/clock.ts';
import { joinAttach } from './attach.ts';

void t.test('an attach that cannot open the container’s stdin leaves no listener behind', async (t) => {
  const container = { listeners: new Set() };
  const streams = { error: new PassThrough(), stdin: new PassThrough() };
  const options = { folder: t.testdir(), hasInput: true, inputEndsOnce: false, clock: systemClock };
  await t.rejects(joinAttach(container as never, streams, options), { code: 'ENOENT' });
  t.equal(container.listeners.size, 0);
});
