import t from 'tap';
import { MessageQueue } from './message-queue.ts';

void t.test('empty messages fill a queue too, and it has room again once they are read', async (t) => {
  const queue = new MessageQueue<string>();
  while (queue.hasRoom && queue.size < 10_000) queue.push('', 0);
  t.notOk(queue.hasRoom);
  const drained = queue.drained();
  while (queue.size > 0) await queue.next();
  await drained;
  t.equal(queue.bytes, 0);
});
