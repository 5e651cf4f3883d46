import type { FaultName } from './fault-table.ts';
import type { FaultSettings, FaultDraw } from './fault-settings.ts';

export interface FaultEntry extends FaultSettings {
  readonly fault: FaultName;
}

export interface ScheduledFault extends FaultDraw {
  readonly fault: FaultName;
  readonly entry: FaultEntry;
}
