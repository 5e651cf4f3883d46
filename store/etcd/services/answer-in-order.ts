import type { ServerStream } from '../../../wire/grpc/server.ts';

/**
 * Handles up to `max` requests of a stream at the same time, and sends the responses in the order of the requests.
 * If a request fails, sends the earlier responses and then rejects.
 */
export async function answerInOrder<Req, Res>(
  stream: ServerStream<Req, Res>,
  max: number,
  answer: (request: Req) => Promise<Res>,
): Promise<void> {
  const { promise: failed, reject: fail } = Promise.withResolvers<never>();
  const sendAfter = async (before: Promise<void>, answered: Promise<Res>): Promise<void> => {
    await before;
    stream.send(await answered);
    await stream.drained();
  };
  const takeAll = async (): Promise<void> => {
    const inFlight: Promise<void>[] = [];
    let last = Promise.resolve();
    for await (const request of stream.requests) {
      const answered = answer(request);
      answered.catch(() => {}); // `sendAfter` throws this error once the earlier answers are sent
      last = sendAfter(last, answered);
      last.catch(fail);
      inFlight.push(last);
      if (inFlight.length >= max) await inFlight.shift();
    }
    await last;
  };
  await Promise.race([takeAll(), failed]);
}
