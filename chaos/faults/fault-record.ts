import type { FaultName } from './fault-table.ts';

export interface FaultRecord {
  readonly number: number;
  readonly fault: FaultName;
  readonly victims: readonly string[];
  readonly leaderHit: boolean;
  readonly detail: string;
  readonly fromMs: number;
  readonly toMs: number;
  /** text for the report: that the fault was cut short, or which pods left a faulty node and why others could not */
  readonly note?: string;
  /** what the cluster did wrong in response to the fault, if anything */
  readonly problem?: string;
}

/** `fault 2 (kill replica-1)` */
export const faultText = ({ number, fault, victims }: FaultRecord): string =>
  `fault ${number} (${fault} ${victims.join(', ')})`;
