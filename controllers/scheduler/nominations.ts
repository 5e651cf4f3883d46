import type { Pod } from '../../api/types/core-v1.ts';
import type { PodInfo } from './framework.ts';
import { priorityOf } from './cache/node-pods.ts';
import { podInfoOf } from './cache/pod-info.ts';

export interface Nomination {
  readonly info: PodInfo;
  readonly node: string;
}

/** Pods for which preemption frees resources on a node. Lower-priority pods may not take these resources. */
export class Nominations {
  readonly #byUid = new Map<string, Nomination>();
  readonly #onDelete: () => void;
  #version = 0;

  /** `onDelete` is called when a nomination ends, because other pods may then fit on its node. */
  constructor(onDelete = (): void => {}) {
    this.#onDelete = onDelete;
  }

  /** a number that changes with each update */
  get version(): number {
    return this.#version;
  }

  set(pod: Pod, node: string): void {
    this.#byUid.set(pod.metadata?.uid ?? '', { info: podInfoOf(pod), node });
    this.#version++;
  }

  delete(uid: string): void {
    if (!this.#byUid.delete(uid)) return;
    this.#version++;
    this.#onDelete();
  }

  nodeOf({ metadata }: Pod): string | undefined {
    return this.#byUid.get(metadata?.uid ?? '')?.node;
  }

  /** Returns the pods below `priority` that are nominated for `node`. A preemption there clears their nominations. */
  lowerOn(node: string, priority: number): Pod[] {
    return [...this.#byUid.values()]
      .filter((nomination) => nomination.node === node && priorityOf(nomination.info.pod) < priority)
      .map(({ info }) => info.pod);
  }

  /** Returns the nominations of other pods with equal or higher priority. `pod` must leave room for those pods. */
  before(pod: Pod): Nomination[] {
    return [...this.#byUid.values()].filter(
      ({ info }) => info.pod.metadata?.uid !== pod.metadata?.uid && priorityOf(info.pod) >= priorityOf(pod),
    );
  }
}
