import type { Clock } from '../../../base/clock.ts';
import type { Log } from '../../../base/log.ts';
import type { LogIndex, NodeId, RawNodeApi } from '../../core/types.ts';
import type { NodeStatus, RaftNodeOptions } from '../types.ts';
import type { Wal } from '../wal/wal.ts';

export interface LeadershipHost {
  readonly id: NodeId;
  readonly raw: RawNodeApi;
  readonly wal: Pick<Wal, 'syncStats' | 'busyMs'>;
  readonly clock: Clock;
  readonly log: Log;
  readonly options: Pick<RaftNodeOptions, 'heartbeatMs' | 'electionMs'>;
  readonly applying: () => { readonly applied: LogIndex; readonly isHeldUp: boolean };
  readonly isUp: (peer: NodeId) => boolean;
  /** runs `action`, which calls into the Raft core, and then processes the core's `Ready` output, if any */
  readonly enter: (action: () => void) => void;
  readonly status: () => NodeStatus;
}
