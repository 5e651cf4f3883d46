import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { systemClock } from '../../../base/clock.ts';
import type { PodFiles } from '../pod-files.ts';
import { DiskStats } from './disk-stats.ts';
import type { PodStats } from './summary-types.ts';

void t.test('cached sizes are dropped after a minute, even if their pod is never queried again', async (t) => {
  const folder = t.testdir({ app: { '0.log': 'x' } });
  let nowMs = 0;
  const clock = { ...systemClock, monotonicMs: () => nowMs };
  const files = { logDir: () => folder } as unknown as PodFiles;
  const disks = new DiskStats({ files, clock });
  const bytesOf = async (uid: string, maxAgeMs?: number): Promise<number> => {
    const pod = { metadata: { uid }, spec: { containers: [{ name: 'app' }] } };
    const stats = await disks.complete(
      { containers: [{ name: 'app' }] } as unknown as PodStats,
      pod,
      undefined,
      maxAgeMs,
    );
    return stats['ephemeral-storage']?.usedBytes ?? 0;
  };
  const first = await bytesOf('deleted');
  appendFileSync(join(folder, 'app', '0.log'), 'x'.repeat(100_000));
  nowMs = 59_000;
  t.equal(await bytesOf('deleted'), first, 'the sizes are still cached after 59 s');
  nowMs = 60_000;
  await bytesOf('another');
  t.ok((await bytesOf('deleted', Infinity)) > first, 'the cached sizes are gone, even for maxAgeMs Infinity');
});

void t.test('an in-memory volume that is only a folder does not count the whole disk', async (t) => {
  const folder = t.testdir({ volumes: { shm: {} } });
  const files = { logDir: () => folder, podDir: () => folder } as unknown as PodFiles;
  const pod = { spec: { containers: [], volumes: [{ name: 'shm', emptyDir: { medium: 'Memory' } }] } };
  const disks = new DiskStats({ files, clock: systemClock });
  const { volume } = await disks.complete({ containers: [] } as unknown as PodStats, pod, undefined);
  t.ok(volume![0]!.usedBytes! < 100_000);
});
