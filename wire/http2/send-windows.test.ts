import t from 'tap';
import { defaultWindow, windowMax } from './frame.ts';
import { SendWindows } from './send-windows.ts';
import { SendingStream } from './sending-stream.ts';

void t.test('a small response overtakes a large one even if the connection has the default window', async (t) => {
  const sent: number[] = [];
  const windows = new SendWindows({ write() {}, onSent: ({ id }) => void sent.push(id), socketHasRoom: () => true });
  windows.queue(new SendingStream(1, windowMax), Buffer.alloc(10 * defaultWindow));
  windows.queue(new SendingStream(3, windowMax), Buffer.alloc(10));
  for (let i = 0; i < 10; i++) windows.grow(undefined, defaultWindow);
  t.strictSame(sent, [3, 1]);
});
