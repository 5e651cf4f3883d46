import type { Pod } from '../../../api/types/core-v1.ts';
import type { VolumeAttachment } from '../../../api/types/storage-v1.ts';
import type { EventRecorder } from '../../../client/events.ts';
import { pods } from '../../../client/resources.ts';
import { keyOf } from '../../../client/types.ts';

/** An attachment that should exist, and the pods that need it. */
export interface WantedAttachment extends VolumeAttachment {
  readonly users: Pod[];
}

export const volumeOf = ({ spec }: VolumeAttachment): string => spec.source.persistentVolumeName ?? '';

export interface AttachState {
  readonly wanted: ReadonlyMap<string, WantedAttachment>;
  readonly attachmentNamed: (name: string) => VolumeAttachment | undefined;
  /** maps a waiting attachment to the attachment that holds the same ReadWriteOnce volume on another node */
  readonly holders: ReadonlyMap<string, VolumeAttachment>;
}

/** Says why the pod's attachment makes no progress, if we know. The text names no pods of other namespaces. */
function obstacleOf(name: string, pod: Pod, { wanted, attachmentNamed, holders }: AttachState): string | undefined {
  const holder = holders.get(name);
  if (!holder) return attachmentNamed(name)?.status?.attachError?.message;
  const neighbors = (wanted.get(keyOf(holder))?.users ?? [])
    .filter(({ metadata }) => metadata?.namespace === pod.metadata?.namespace)
    .map(({ metadata }) => metadata?.name);
  const usedBy = neighbors.length > 0 ? `, where it is used by ${neighbors.join(', ')}` : '';
  return `it must first be detached from node ${holder.spec.nodeName}${usedBy}`;
}

/** Returns a function that records an event when a pod's volume meets a new obstacle, or is attached after a wait. */
export function attachEvents(recorder: EventRecorder): (state: AttachState) => void {
  /** the obstacle of each waiting pod, by attachment and pod uid */
  let waiting = new Map<string, string | undefined>();
  return (state) => {
    const before = waiting;
    waiting = new Map();
    for (const [name, attachment] of state.wanted) {
      const { metadata, status } = state.attachmentNamed(name) ?? {};
      const what = `volume "${volumeOf(attachment)}" to node ${attachment.spec.nodeName}`;
      for (const pod of attachment.users) {
        const key = `${name} ${pod.metadata?.uid}`;
        if (status?.attached && !metadata?.deletionTimestamp) {
          if (before.has(key)) recorder.event(pods, pod, 'Normal', 'SuccessfulAttachVolume', `Attached ${what}`);
          continue;
        }
        const obstacle = obstacleOf(name, pod, state);
        waiting.set(key, obstacle);
        if (obstacle !== undefined && obstacle !== before.get(key))
          recorder.event(pods, pod, 'Warning', 'FailedAttachVolume', `Cannot attach ${what}: ${obstacle}`);
      }
    }
  };
}
