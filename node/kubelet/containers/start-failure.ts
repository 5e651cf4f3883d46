import type { Container } from '../../../api/types/core-v1.ts';
import { LostVolumeError, type EventSink } from './container-starter.ts';
import { PullError, type StartError } from '../images/image-puller.ts';
import type { PodRecord } from '../plan/pod-record.ts';
import { nextBackoff, nextRetry } from '../plan/restart-backoff.ts';

const startRetryMsFirst = 2000;
const remountMs = 250;
/** The reasons of events, by the waiting reason of a container whose image is unusable. */
const imageEventReasons = new Map([
  ['InvalidImageName', 'InspectFailed'],
  ['ImageInspectError', 'InspectFailed'],
  ['ErrImageNeverPull', 'ErrImageNeverPull'],
]);

/** Records the waiting reason for the container's status, and the time of the next attempt. */
export function startFailed(
  record: PodRecord,
  container: Container,
  error: StartError,
  event: EventSink,
  nowMs: number,
): void {
  if (error instanceof LostVolumeError) {
    // forget the mount, so that the kubelet mounts the volume again. That fails with an event until the data is back
    record.volumes = new Map([...record.volumes].filter(([name]) => name !== error.volume));
    record.mountFailure = { retryAtMs: nowMs + remountMs, delayMs: remountMs };
    return;
  }
  if (error instanceof PullError) {
    const entry = nextBackoff(record.pulls.get(container.name), nowMs);
    record.pulls.set(container.name, entry);
    const retryAtMs = nowMs + entry.delayMs;
    event('Warning', 'Failed', `Failed to pull image "${error.image}": ${error.message}`);
    event('Warning', 'Failed', `Error: ${error.reason}`);
    const message = `Back-off pulling image "${error.image}"`;
    event('Normal', 'BackOff', message);
    const waiting = { reason: 'ImagePullBackOff', message: `${message}: ${error.message}`, retryAtMs };
    const repeated = record.waiting.has(container.name);
    record.waiting.set(
      container.name,
      repeated ? waiting : { reason: error.reason, message: error.message, retryAtMs },
    );
    return;
  }
  const imageReason = imageEventReasons.get(error.reason);
  if (imageReason) event('Warning', imageReason, error.message);
  event('Warning', 'Failed', `Error: ${imageReason ? error.reason : error.message}`);
  const retry = nextRetry(record.waiting.get(container.name), startRetryMsFirst, nowMs);
  record.waiting.set(container.name, { reason: error.reason, message: error.message, ...retry });
}
