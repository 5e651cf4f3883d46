import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { TestClock } from '../../base/testing/test-clock.ts';
import type { CriMethods } from '../cri/types.ts';
import { ociCriServices } from './cri-services.ts';

void t.test('ImageFsInfo measures the containers at most once a minute', async (t) => {
  const folder = t.testdir({ containers: {} });
  const clock = new TestClock();
  const runtime = { options: { folder, clock, images: { usedBytes: () => 0 } }, commands: {}, nowMs: 0 };
  const method = ociCriServices(runtime as never, {}).find(({ path }) => path.endsWith('/ImageFsInfo'));
  const { handle } = method as unknown as { handle: () => Promise<CriMethods['ImageFsInfo'][1]> };
  const usedBytes = async () => (await handle()).containerFilesystems?.[0]?.usedBytes?.value;
  const before = await usedBytes();
  writeFileSync(join(folder, 'containers', 'file'), Buffer.alloc(100_000, 'x'));
  clock.advance(10_000);
  t.equal(await usedBytes(), before);
  clock.advance(50_000);
  t.not(await usedBytes(), before);
});
