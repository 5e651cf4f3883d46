import t from 'tap';
import { ChannelSocket } from './channel-socket.ts';

void t.test('a message has at most 32 KiB of data, and `sent` is called once', async (t) => {
  for (const length of [0, 1, 32_768, 32_769, 65_536, 100_000]) {
    const messages: Buffer[] = [];
    const send = (message: Buffer, sent?: () => void): void => {
      messages.push(message);
      sent?.();
    };
    const data = Buffer.from(Array.from({ length }, (_, i) => i % 251));
    let calls = 0;
    new ChannelSocket({ on() {}, send } as never, () => {}).send(2, data, () => calls++);
    t.equal(messages.length, Math.ceil(length / 32_768) || 1);
    t.ok(messages.every((message) => message[0] === 2 && message.length <= 32_769));
    t.ok(Buffer.concat(messages.map((message) => message.subarray(1))).equals(data));
    t.equal(calls, 1);
  }
});
