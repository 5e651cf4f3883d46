import type { ServerStream } from '../../../wire/grpc/server.ts';

/**
 * Handles up to `max` requests of a stream at the same time, and sends the answers in the order of the requests.
 * Rejects when it is the turn of a failed one.
 */
export async function answerInOrder<Req, Res>(
  stream: ServerStream<Req, Res>,
  max: number,
  answer: (request: Req) => Promise<Res>,
): Promise<void> {
  let fail = (_error: unknown): void => {};
  const failed = new Promise<never>((_, reject) => (fail = reject));
  const sendBehind = async (before: Promise<void>, answered: Promise<Res>): Promise<void> => {
    await before;
    stream.send(await answered);
    await stream.drained();
  };
  const takeAll = async (): Promise<void> => {
    const underWay: Promise<void>[] = [];
    let last = Promise.resolve();
    for await (const request of stream.requests) {
      const answered = answer(request);
      answered.catch(() => {}); // the error is thrown in its turn
      last = sendBehind(last, answered);
      last.catch(fail);
      underWay.push(last);
      if (underWay.length >= max) await underWay.shift();
    }
    await last;
  };
  await Promise.race([takeAll(), failed]);
}
