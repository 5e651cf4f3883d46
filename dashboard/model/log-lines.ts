import type { ObjectRef } from './drafts.ts';

export interface LogRequest extends ObjectRef {
  /** true to read the logs from before each container's last restart, like `kubectl logs --previous` */
  readonly previous: boolean;
}

export interface LogLine {
  /** RFC 3339 with nanoseconds */
  readonly at: string;
  readonly pod: string;
  readonly container: string;
  readonly text: string;
}

export interface LogBatch {
  readonly lines: readonly LogLine[];
  /** the number of containers whose logs are being read */
  readonly sources: number;
  /** an error message for each container whose log cannot be read */
  readonly failures: readonly string[];
}
