import type { EventType } from '../../client/events.ts';

/** An event that a plan asks its controller to record. */
export interface PlannedEvent {
  readonly type: EventType;
  readonly reason: string;
  readonly message: string;
}

export const normal = (reason: string, message: string): PlannedEvent => ({ type: 'Normal', reason, message });
export const warning = (reason: string, message: string): PlannedEvent => ({ type: 'Warning', reason, message });
