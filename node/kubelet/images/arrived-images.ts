import { allContainers } from '../../../api/pods/containers.ts';
import { elapsedMs, type Clock } from '../../../base/clock.ts';
import type { CriClient } from '../../cri/client.ts';
import type { PodRecord } from '../plan/pod-record.ts';

const pullErrors: ReadonlySet<string> = new Set(['ErrImagePull', 'ImagePullBackOff']);
const recheckMs = 10_000;

/**
 * Ends a container's pull back-off if its image has appeared without a pull, for example by `kuorum image load`. It
 * ignores an image that was already present when the pull failed. Resolves with the time of the next check, or
 * Infinity.
 */
export async function checkArrivedImages(
  record: PodRecord,
  cri: Pick<CriClient, 'call'>,
  clock: Clock,
): Promise<number> {
  const nowMs = elapsedMs(clock);
  let nextMs = Infinity;
  for (const { name, image = '' } of allContainers(record.pod ?? {})) {
    const waiting = record.waiting.get(name);
    if (waiting === undefined || !pullErrors.has(waiting.reason) || waiting.retryAtMs <= nowMs) continue;
    const isHere = Boolean((await cri.call('ImageStatus', { image: { image } })).image);
    if (isHere && waiting.lacksImage === true) record.waiting.set(name, { ...waiting, retryAtMs: nowMs });
    else nextMs = nowMs + recheckMs;
    if (!isHere) record.waiting.set(name, { ...waiting, lacksImage: true });
  }
  return nextMs;
}
