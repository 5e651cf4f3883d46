import type { Backend, WriteOp } from '../../backend/backend.ts';
import type { FaultPoint } from './fault-points.ts';

/** True if the operation deletes a revision record (key prefix `r`). Only a compaction does that. */
const dropsRevision = ({ key, value }: WriteOp): boolean => value === undefined && key[0] === 'r'.charCodeAt(0);

/** Wraps a backend, so that its writes and defragmentations call `reach` at each fault injection point. */
export function faultyBackend(backend: Backend, reach: (point: FaultPoint) => Promise<void> | undefined): Backend {
  return {
    write: async (ops) => {
      await reach('beforeCommit');
      if (ops.some(dropsRevision)) await reach('compactBeforeSetFinishedCompact');
      await backend.write(ops);
      await reach('afterCommit');
    },
    sync: () => backend.sync(),
    get: (key) => backend.get(key),
    entries: (range) => backend.entries(range),
    scan: backend.scan?.bind(backend),
    snapshot: () => backend.snapshot(),
    replace: (entries) => backend.replace(entries),
    compact: async () => {
      await reach('defragBeforeCopy');
      await backend.compact?.();
    },
    sizeBytes: () => backend.sizeBytes(),
    close: () => backend.close(),
  };
}
