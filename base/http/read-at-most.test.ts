import t from 'tap';
import { readAtMost } from './read-at-most.ts';

async function* chunks(...texts: readonly string[]) {
  for (const text of texts) yield Buffer.from(text);
}

void t.test('readAtMost reads a body up to the limit, and rejects a longer one', async (t) => {
  const tooLong = (bytesMax: number): Error => new Error(`more than ${bytesMax} bytes`);
  t.equal((await readAtMost(chunks('ab', 'cd'), 4, tooLong)).toString(), 'abcd');
  await t.rejects(readAtMost(chunks('ab', 'cde', 'f'), 4, tooLong), { message: 'more than 4 bytes' });
});
