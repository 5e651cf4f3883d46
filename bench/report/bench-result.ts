import { cpus, totalmem } from 'node:os';

import { counted } from '../../base/text/counted.ts';
import type { Failover } from '../workloads/kill-leader.ts';
import type { Repeated } from './rounds.ts';

/** One of the stores or clusters that a run measures and compares. */
export interface Side {
  readonly api: 'etcd' | 'kubernetes';
  /** `kuorum`, `etcd`, or the addresses of an external cluster (one that the benchmark did not start) */
  readonly target: string;
  /** absent for an external cluster */
  readonly replicas?: number;
  readonly hasTls?: boolean;
}

/** The results of one workload on one store or cluster, or the error that made it fail. */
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
  /** the duration of each throughput or latency phase */
  readonly durationMs: number;
  readonly measurements: readonly Measurement[];
  readonly failovers: readonly (Side & Failover)[];
  readonly notes: readonly string[];
  /** the notes that cast doubt on the results, or require action */
  readonly warnings: readonly string[];
  /** the keys and objects that could not be removed from an external store or cluster */
  readonly leftovers: readonly string[];
  /** the failure that ended the run early */
  readonly error?: string;
}

export const thisHardware = (): string =>
  `${cpus().length} x ${cpus()[0]?.model ?? ''}, ${Math.round(totalmem() / 2 ** 30)} GiB`;

export const thisMachine = (): string => `${thisHardware()}, Node.js ${process.version}`;

export const sideName = ({ target, replicas }: Side): string =>
  replicas === undefined ? target : `${target}, ${counted(replicas, 'replica')}`;

export const workloadName = ({ workload, inFlight }: Pick<Measurement, 'workload' | 'inFlight'>): string =>
  `${workload}, ${inFlight.toLocaleString('en')} in flight`;

/** Formats a number with three significant digits, or as a whole number if it is 100 or more. */
export const numberText = (value: number | undefined): string =>
  value === undefined
    ? '-'
    : value.toLocaleString('en', value >= 100 ? { maximumFractionDigits: 0 } : { maximumSignificantDigits: 3 });
