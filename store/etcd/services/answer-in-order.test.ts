import t from 'tap';
import type { ServerStream } from '../../../wire/grpc/server.ts';
import { answerInOrder } from './answer-in-order.ts';

function streamOf(requests: AsyncIterable<number>) {
  const sent: number[] = [];
  const stream = { requests, send: (answer: number) => sent.push(answer), drained: () => Promise.resolve() };
  return { sent, stream: stream as unknown as ServerStream<number, number> };
}

async function* upTo(count: number): AsyncGenerator<number> {
  for (let i = 0; i < count; i++) yield await Promise.resolve(i);
}

void t.test('concurrent requests get their answers in order', async (t) => {
  const { sent, stream } = streamOf(upTo(20));
  let working = 0;
  let most = 0;
  await answerInOrder(stream, 5, async (request) => {
    most = Math.max(most, ++working);
    await new Promise((resolve) => setTimeout(resolve, (request * 7) % 5));
    working--;
    return request;
  });
  t.strictSame(
    sent,
    Array.from({ length: 20 }, (_, i) => i),
  );
  t.ok(most > 1 && most <= 5, `${most} at once`);
});

void t.test('a failed request ends the stream after the earlier answers', async (t) => {
  async function* endless(): AsyncGenerator<number> {
    yield* upTo(3);
    await new Promise(() => {});
  }
  const { sent, stream } = streamOf(endless());
  const answer = (request: number): Promise<number> =>
    request === 1 ? Promise.reject(new Error('not this')) : Promise.resolve(request);
  await t.rejects(answerInOrder(stream, 5, answer), { message: 'not this' });
  t.strictSame(sent, [0]);
});
