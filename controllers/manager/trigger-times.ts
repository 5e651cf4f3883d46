import { triggerAnnotation } from '../../api/meta/annotations.ts';
import { conditionOf } from '../../api/meta/conditions.ts';
import type { Pod, Service } from '../../api/types/core-v1.ts';
import { keyOf, type KubeObject } from '../../client/types.ts';

interface Seen {
  readonly service: string;
  /** pod → the last transition time of its Ready condition */
  readonly pods: ReadonlyMap<string, string>;
}

const readySince = (pod: Pod): string => conditionOf(pod, 'Ready')?.lastTransitionTime ?? '';

/**
 * Finds the time of the change that triggered an update of Endpoints or EndpointSlices. Monitoring uses it to measure
 * how long pod changes take to reach Services. The times are API timestamps such as `2026-12-24T07:33:40Z`, which can
 * be compared as strings.
 */
export class TriggerTimes {
  readonly #seen = new Map<string, Seen>();

  /**
   * Returns the earliest timestamp that is new since the last call for this Service: its creation, or a change of a
   * pod's Ready condition. Undefined if there is none.
   */
  next(service: Service, pods: readonly Pod[]): string | undefined {
    const key = keyOf(service);
    const before = this.#seen.get(key);
    const created = service.metadata?.creationTimestamp ?? '';
    const times = new Map(pods.map((pod) => [pod.metadata?.name ?? '', readySince(pod)] as const));
    this.#seen.set(key, { service: created, pods: times });
    if (before === undefined) return created || undefined;
    const changed = [...times].filter(([pod, time]) => time > (before.pods.get(pod) ?? '')).map(([, time]) => time);
    if (created > before.service) changed.push(created);
    return changed.sort()[0];
  }

  forget(key: string): void {
    this.#seen.delete(key);
  }
}

/** Returns the object with `time` in the trigger time annotation, or without the annotation if `time` is undefined. */
export function withTriggerTime<T extends KubeObject>(object: T, time: string | undefined): T {
  const { [triggerAnnotation]: _, ...rest } = object.metadata?.annotations ?? {};
  const annotations = time === undefined ? rest : { ...rest, [triggerAnnotation]: time };
  return { ...object, metadata: { ...object.metadata, annotations } };
}
