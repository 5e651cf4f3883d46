import type { Clock } from '../../base/clock.ts';
import type { KubeClient } from '../types.ts';
import type { PodScope } from './pod-scope.ts';
import type { ContainerChoice } from './sources-of-pod.ts';
import type { LogRange, LogSource } from './types.ts';

export const sourcesMaxDefault = 250;

export interface PodLogsOptions {
  readonly client: KubeClient;
  readonly scope: PodScope;
  readonly containers?: ContainerChoice;
  readonly range?: LogRange;
  /** continues with new lines and new pods until `signal` aborts */
  readonly follow?: boolean;
  /** reads the run before the present one of each container */
  readonly previous?: boolean;
  readonly signal: AbortSignal;
  /** the number of logs that are read at the same time; default 250 */
  readonly sourcesMax?: number;
  readonly clock?: Clock;
  /** called for each log: found at the start, there although its pod is deleted, new while following, or over */
  readonly onSource?: (source: LogSource, change: 'found' | 'deleted' | 'joins' | 'ends') => void;
  readonly onProblem?: (message: string, source?: LogSource) => void;
  /** also reads the logs of pods that were deleted within the last hour; default: only if there are no others */
  readonly deleted?: boolean;
}
