import type { Container, EphemeralContainer } from '../../../api/types/core-v1.ts';

export interface StopAction {
  readonly type: 'stop-container';
  readonly id: string;
  readonly name: string;
  readonly graceMs: number;
  readonly why: string;
  /** true if a new container replaces this one, regardless of the restart policy */
  readonly replaced: boolean;
  /** the ids of containers that must exit before this one is stopped; the wait counts against the grace period */
  readonly after?: readonly string[];
  /** true if its preStop hook is not called */
  readonly withoutHook?: boolean;
}

export type Action =
  | { readonly type: 'mount-volumes' }
  /** switches a pod from simulated to real containers: removes its sandboxes and resets its back-offs */
  | { readonly type: 'start-anew' }
  | { readonly type: 'create-sandbox'; readonly attempt: number }
  | {
      readonly type: 'start-container';
      /** a regular, init or ephemeral container; typed as `EphemeralContainer` for access to `targetContainerName` */
      readonly container: EphemeralContainer;
      readonly attempt: number;
      readonly sandboxId: string;
      readonly round: number;
      /** for a restart, when the previous run exited. A restart increases the container's back-off */
      readonly exitedMs?: number | undefined;
    }
  | StopAction
  | { readonly type: 'resize-container'; readonly id: string; readonly container: Container }
  | { readonly type: 'remove-container'; readonly id: string }
  | { readonly type: 'stop-sandbox'; readonly id: string }
  | { readonly type: 'remove-sandbox'; readonly id: string };

export interface Plan {
  readonly actions: readonly Action[];
  /** when to plan again if nothing changes; Infinity for never */
  readonly wakeAtMs: number;
  /** true if the pod is being terminated and all its containers and sandboxes have stopped */
  readonly finished: boolean;
  /** true if no regular container will run again, so the pod's sidecars must stop too */
  readonly isOver?: boolean;
}
