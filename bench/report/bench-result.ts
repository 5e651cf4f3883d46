import { cpus, totalmem } from 'node:os';

import type { Failover } from '../workloads/kill-leader.ts';
import type { Repeated } from './rounds.ts';

/** One of the stores or clusters that a run measures and compares. */
export interface Side {
  readonly api: 'etcd' | 'kubernetes';
  /** `kuorum`, `etcd`, or the addresses of a cluster that somebody else runs */
  readonly target: string;
  /** absent for a cluster that somebody else runs */
  readonly replicas?: number;
  readonly hasTls?: boolean;
}

/** One workload on one side: its figures, or why there are none. */
export interface Measurement extends Side, Partial<Repeated> {
  readonly workload: string;
  readonly inFlight: number;
  readonly isCold: boolean;
  readonly error?: string;
}

/** The result of a whole run, as `kuorum bench -o json` prints it. */
export interface BenchResult {
  readonly command: string;
  readonly version: string;
  readonly startedAt: string;
  readonly machine: string;
  /** the length of each phase */
  readonly durationMs: number;
  readonly measurements: readonly Measurement[];
  readonly failovers: readonly (Side & Failover)[];
  readonly notes: readonly string[];
  /** the notes that cast doubt on the figures, or require action */
  readonly warnings: readonly string[];
  /** the keys and objects that could not be removed from somebody else's store or cluster */
  readonly leftovers: readonly string[];
}

export const thisHardware = (): string =>
  `${cpus().length} x ${cpus()[0]?.model ?? ''}, ${Math.round(totalmem() / 2 ** 30)} GiB`;

export const thisMachine = (): string => `${thisHardware()}, Node.js ${process.version}`;

export const sideName = ({ target, replicas }: Side): string =>
  replicas === undefined ? target : `${target}, ${replicas} ${replicas === 1 ? 'replica' : 'replicas'}`;

export const workloadName = ({ workload, inFlight }: Pick<Measurement, 'workload' | 'inFlight'>): string =>
  `${workload}, ${inFlight.toLocaleString('en')} in flight`;

/** Formats a figure with three significant digits. Figures from 100 on are rounded to whole numbers. */
export const numberText = (value: number | undefined): string =>
  value === undefined
    ? '-'
    : value.toLocaleString('en', value >= 100 ? { maximumFractionDigits: 0 } : { maximumSignificantDigits: 3 });
