import { containerFieldPath } from '../../../api/pods/pod-references.ts';
import type { Pod, PodStatus } from '../../../api/types/core-v1.ts';
import type { EventRecorder } from '../../../client/events.ts';
import { pods } from '../../../client/resources.ts';

const backingOff = ({ containerStatuses = [], initContainerStatuses = [] }: PodStatus = {}): string[] =>
  [...containerStatuses, ...initContainerStatuses]
    .filter(({ state }) => state?.waiting?.reason === 'CrashLoopBackOff')
    .map(({ name }) => name);

/** Sends an event for each container that enters CrashLoopBackOff in the new `status`. */
export function recordBackoffEvents(recorder: EventRecorder, pod: Pod, status: PodStatus): void {
  const before = backingOff(pod.status);
  for (const name of backingOff(status).filter((each) => !before.includes(each))) {
    const what = `${name} in pod ${pod.metadata?.name}_${pod.metadata?.namespace}(${pod.metadata?.uid})`;
    const message = `Back-off restarting failed container ${what}`;
    recorder.event(pods, pod, 'Warning', 'BackOff', message, containerFieldPath(pod, name));
  }
}
