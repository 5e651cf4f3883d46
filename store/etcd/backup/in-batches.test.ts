import t from 'tap';
import { inBatches } from './in-batches.ts';

void t.test('a batch ends after about 1 MiB, however few entries it has', async (t) => {
  const entries = [600, 600, 1500, 1, 1, 1].map((kb) => ({ key: Buffer.of(1), value: Buffer.alloc(kb * 1000) }));
  const lengths: number[] = [];
  for await (const batch of inBatches(entries)) lengths.push(batch.length);
  t.strictSame(lengths, [2, 1, 3]);
});
