import t from 'tap';
import { systemClock } from '../../../base/clock.ts';
import type { CriClient } from '../../cri/client.ts';
import { checkArrivedImages } from './arrived-images.ts';
import { newRecord } from '../plan/pod-record.ts';

void t.test('the pull back-off of a container ends once its missing image appears on the node', async (t) => {
  const record = newRecord('u');
  record.pod = {
    spec: {
      containers: [
        { name: 'late', image: 'late' },
        { name: 'refused', image: 'here' },
      ],
      ephemeralContainers: [{ name: 'debugger', image: 'late' }],
    },
  };
  const clock = { ...systemClock, monotonicMs: () => 1000 };
  const images = new Set(['here']);
  const call = (_: string, { image }: { image: { image: string } }): Promise<object> =>
    Promise.resolve({ image: images.has(image.image) ? {} : undefined });
  const cri = { call } as unknown as CriClient;
  t.equal(await checkArrivedImages(record, cri, clock), Infinity, 'no container waits for an image');
  const waiting = { reason: 'ImagePullBackOff', message: '', retryAtMs: 300_000 };
  for (const name of ['late', 'refused', 'debugger']) record.waiting.set(name, waiting);
  const times = (): (number | undefined)[] => ['late', 'refused'].map((name) => record.waiting.get(name)?.retryAtMs);
  t.equal(await checkArrivedImages(record, cri, clock), 11_000);
  t.strictSame(times(), [300_000, 300_000]);
  images.add('late');
  await checkArrivedImages(record, cri, clock);
  t.strictSame(times(), [1000, 300_000]);
  t.equal(record.waiting.get('debugger')?.retryAtMs, 1000, 'also for an ephemeral container');
});
