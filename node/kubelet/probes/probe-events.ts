import { capitalized } from '../../../base/text/capitalized.ts';
import { containerFieldPath } from '../../../api/pods/pod-references.ts';
import type { EventRecorder } from '../../../client/events.ts';
import { pods } from '../../../client/resources.ts';
import type { ProbeManagerOptions } from './probe-manager.ts';

/** Returns a function that reports failures and warnings of probes as events of their pods. */
export const probeEvents =
  (recorder: EventRecorder): ProbeManagerOptions['failed'] =>
  ({ pod, container }, kind, { success, output, isError }) => {
    const name = capitalized(kind);
    const failure = isError ? 'errored and resulted in unknown state' : 'failed';
    const [reason, how] = success ? ['ProbeWarning', 'warning'] : ['Unhealthy', failure];
    const fieldPath = containerFieldPath(pod, container.name);
    recorder.event(pods, pod, 'Warning', reason, `${name} probe ${how}: ${output}`, fieldPath);
  };
