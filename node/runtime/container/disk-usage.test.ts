import t from 'tap';
import { diskUsages } from './disk-usage.ts';

void t.test('if du cannot start, the sizes are 0 and nothing rejects', async (t) => {
  const tooLong = 'x'.repeat(3_000_000);
  t.strictSame((await diskUsages([tooLong]))(tooLong), { diskBytes: 0, files: 0 });
});
