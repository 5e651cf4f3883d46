import t from 'tap';
import { systemClock } from '../../../base/clock.ts';
import { silentLog } from '../../../base/log.ts';
import type { Image } from '../../cri/types.ts';
import { ImageGarbage } from './image-garbage.ts';
import { nextPartName, partsOf, rotatedName } from './log-rotation.ts';
import { bytesToFree, removableImages } from './plan-image-removal.ts';

const image = (id: string, more: Partial<Image> = {}): Image => ({
  id,
  repoTags: [`${id}:1`],
  repoDigests: [],
  size: 1,
  ...more,
});

void t.test('removableImages skips used, pinned and new images, and begins with the least recently used', (t) => {
  const known = new Map([
    ['old', { foundMs: 0, usedMs: 0 }],
    ['recent', { foundMs: 0, usedMs: 900 }],
    ['earlier', { foundMs: 0, usedMs: 500 }],
    ['young', { foundMs: 950, usedMs: 0 }],
    ['used', { foundMs: 0, usedMs: 0 }],
    ['pause', { foundMs: 0, usedMs: 0 }],
  ]);
  const images = ['recent', 'earlier', 'old', 'young', 'used'].map((id) => image(id));
  images.push(image('pause', { pinned: true }));
  const input = { images, known, inUse: new Set(['used:1']), nowMs: 1000, minimumAgeMs: 100 };
  t.strictSame(
    removableImages(input).map(({ id }) => id),
    ['old', 'earlier', 'recent'],
  );
  t.end();
});

void t.test('bytesToFree is 0 below the high threshold, and otherwise frees down to the low threshold', (t) => {
  t.equal(bytesToFree({ capacityBytes: 1000, availableBytes: 160 }, 85, 80), 0);
  t.equal(bytesToFree({ capacityBytes: 1000, availableBytes: 150 }, 85, 80), 50);
  t.equal(bytesToFree({ capacityBytes: 1000, availableBytes: 0 }, 85, 80), 200);
  t.equal(bytesToFree({ capacityBytes: 1000, availableBytes: 9 }, 100, 80), 0, 'the threshold 100 is never reached');
  t.equal(bytesToFree({ capacityBytes: 0, availableBytes: 0 }, 85, 80), 0, 'a disk that reports no capacity');
  t.end();
});

void t.test('partsOf finds the rotated files of a log, and the remains of an interrupted compression', (t) => {
  t.equal(rotatedName('/l/0.log', Date.UTC(2026, 0, 2, 15, 4, 5)), '/l/0.log.20260102-150405');
  const after = (parts: string[]): string => nextPartName('/l/0.log', parts, Date.UTC(2026, 0, 2, 15, 4, 5));
  t.equal(after([]), '/l/0.log.20260102-150405');
  t.equal(after(['0.log.20260102-180000.gz']), '/l/0.log.20260102-180001', 'the clock was set back');
  const a = '0.log.20260101-000000';
  const b = '0.log.20260102-000000';
  const c = '0.log.20260103-000000';
  t.strictSame(partsOf('0.log', ['1.log', '0.log', `${b}.gz`, b, c, `${c}.tmp`, `${a}.gz`]), {
    parts: [`${a}.gz`, `${b}.gz`, c],
    leftovers: [`${c}.tmp`, b],
  });
  t.end();
});

void t.test('image garbage collection keeps an image that a container mounts as a volume', async (t) => {
  const removed: unknown[] = [];
  const answers: Record<string, unknown> = {
    ListImages: { images: ['app', 'data', 'unused'].map((id) => image(id)) },
    ListContainers: { containers: [{ id: 'c', imageRef: 'app', image: { image: 'app' } }] },
    ContainerStatus: { status: { mounts: [{}, { image: { image: 'data' } }] } },
  };
  const call = async (method: string, request: unknown) => answers[method] ?? removed.push(request);
  await new ImageGarbage({ cri: { call }, clock: systemClock, log: silentLog } as never).removeAllUnused();
  t.strictSame(removed, [{ image: { image: 'unused' } }]);
});

void t.test('image garbage collection does not count an expired image’s size twice as freed space', async (t) => {
  let images = [image('old', { size: 2 ** 60 })];
  let nowMs = 0;
  const imageFilesystems: object[] = [];
  const call = async (method: string, request: { image?: { image: string } }) => {
    if (method === 'RemoveImage') images = images.filter(({ id }) => id !== request.image?.image);
    return { images, containers: [], imageFilesystems };
  };
  const settings = {
    imageMinimumGCAge: 0,
    imageMaximumGCAge: 10,
    imageGCHighThresholdPercent: 0,
    imageGCLowThresholdPercent: 0,
  };
  const clock = { nowMs: () => nowMs, monotonicMs: () => nowMs };
  const garbage = new ImageGarbage({ cri: { call }, clock, log: silentLog, settings, warn: () => {} } as never);
  await garbage.collect();
  nowMs = 20;
  images.push(image('young'));
  imageFilesystems.push({ fsId: { mountpoint: t.testdir() } });
  await garbage.collect();
  t.strictSame(images, []);
});
