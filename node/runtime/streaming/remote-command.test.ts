import { Readable } from 'node:stream';
import t from 'tap';
import { followSizes } from './remote-command.ts';

void t.test('the JSON field names of a terminal resize message are case-insensitive, as in Go', async (t) => {
  const sizes: string[] = [];
  const stream = Readable.from([Buffer.from('{"height":24,"width":80}{"Width":90,"Height":30}')]);
  await followSizes(stream, async ({ width, height }) => void sizes.push(`${width}x${height}`));
  t.strictSame(sizes, ['80x24', '90x30']);
});

void t.test('followSizes refuses a size that is not a number', async (t) => {
  const stream = Readable.from([Buffer.from('{"Width":"80","Height":24}')]);
  await t.rejects(
    followSizes(stream, () => Promise.resolve()),
    /width must be a number/,
  );
});
