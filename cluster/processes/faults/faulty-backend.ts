import type { Backend, WriteOp } from '../../../store/backend/backend.ts';
import type { FaultPoint } from './fault-points.ts';

/** Detects a compaction's clean-up: nothing else deletes revision records, whose keys begin with `r`. */
const dropsRevision = ({ key, value }: WriteOp): boolean => value === undefined && key[0] === 'r'.charCodeAt(0);

/** Returns a backend whose batches and defragmentations trigger fault points. */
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
