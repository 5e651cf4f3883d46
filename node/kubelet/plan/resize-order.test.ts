import t from 'tap';
import type { Pod } from '../../../api/types/core-v1.ts';
import { othersAfterEarlierResizes, type Holder } from './resize-order.ts';
import { resizePending } from './resize.ts';

/** A pod with 100m of CPU whose resize to `cpu` has been deferred since `sinceMs`. */
function waiting(sinceMs: number, { priority = 0, cpu = '600m', isGuaranteed = false } = {}): Holder {
  const requests = { cpu, memory: '1Mi' };
  const resources = { requests, ...(isGuaranteed && { limits: requests }) };
  const status = { containerStatuses: [{ name: 'c', resources: { requests: { cpu: '100m' } } }] };
  const pod = { spec: { priority, containers: [{ name: 'c', resources }] }, status } as unknown as Pod;
  return { pod, resizePending: { reason: 'Deferred', message: '' }, resizeWaitsSinceMs: sinceMs };
}

const fits = (pod: Pod, beside: readonly Pod[]): boolean =>
  resizePending(pod, beside, { cpu: 1000, memory: 2 ** 30 }) === undefined;

void t.test('deferred resizes are granted in order of priority, QoS class and waiting time', (t) => {
  const growing = (...all: Holder[]): boolean[] =>
    all.map((own) =>
      fits(
        own.pod,
        othersAfterEarlierResizes(
          own,
          all.filter((other) => other !== own),
          fits,
        ),
      ),
    );
  t.strictSame(growing(waiting(2), waiting(1)), [false, true]);
  t.strictSame(growing(waiting(2, { isGuaranteed: true }), waiting(1)), [true, false]);
  t.strictSame(growing(waiting(2, { priority: 1 }), waiting(1, { isGuaranteed: true })), [true, false]);
  t.strictSame(
    growing(waiting(2), waiting(1, { cpu: '950m' })),
    [true, false],
    'a resize that cannot fit does not block others',
  );
  t.end();
});
