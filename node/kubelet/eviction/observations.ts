import type { FsStats, NodeStats } from '../stats/summary-types.ts';
import type { Signal } from './thresholds.ts';

export interface Observation {
  readonly available: number;
  readonly capacity: number;
}

/** The available amount and the capacity for each eviction signal. Signals without a measurement are absent. */
export type Observations = Partial<Readonly<Record<Signal, Observation>>>;

const observation = (available: number | undefined, capacity: number | undefined): Observation | undefined =>
  available === undefined || capacity === undefined ? undefined : { available, capacity };

const ofFs = (name: 'nodefs' | 'imagefs' | 'containerfs', fs: FsStats | undefined): Observations => ({
  [`${name}.available`]: observation(fs?.availableBytes, fs?.capacityBytes),
  [`${name}.inodesFree`]: observation(fs?.inodesFree, fs?.inodes),
});

export function observationsOf({ memory, fs, runtime, rlimit }: NodeStats): Observations {
  const { availableBytes, workingSetBytes = 0 } = memory ?? {};
  const { maxpid, curproc = 0 } = rlimit ?? {};
  const all = {
    'memory.available': observation(availableBytes, (availableBytes ?? 0) + workingSetBytes),
    ...ofFs('nodefs', fs),
    ...ofFs('imagefs', runtime?.imageFs),
    ...ofFs('containerfs', runtime?.containerFs),
    'pid.available': observation(maxpid && maxpid - curproc, maxpid),
  };
  return Object.fromEntries(Object.entries(all).filter(([, found]) => found !== undefined));
}
