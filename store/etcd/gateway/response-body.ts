import type { Clock } from '../../../base/clock.ts';
import { nextTurn } from '../../../base/time/slices.ts';
import type { HttpAnswer } from '../../../wire/grpc/server.ts';

const chunkLength = 256 * 1024;

/** Returns a short text as one buffer. A long one is produced as the client reads it, with other work in between. */
export function responseBody(pieces: Iterable<string>, clock: Clock): HttpAnswer['body'] {
  const chunks = chunksOf(pieces);
  const first = chunks.next().value!;
  return first.length < chunkLength ? first : withPauses(first, chunks, clock);
}

/** Only the last chunk is shorter than `chunkLength`. */
function* chunksOf(pieces: Iterable<string>): Generator<Buffer, void> {
  let text = '';
  for (const piece of pieces) {
    text += piece;
    if (text.length < chunkLength) continue;
    yield Buffer.from(text);
    text = '';
  }
  yield Buffer.from(text);
}

async function* withPauses(first: Buffer, others: Iterable<Buffer>, clock: Clock): AsyncIterable<Buffer> {
  yield first;
  for (const chunk of others) {
    yield chunk;
    await nextTurn(clock);
  }
}
