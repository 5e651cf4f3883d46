import { existsSync, readFileSync } from 'node:fs';
import type { Comparison } from '../report/comparison.ts';

/** The benchmark runs that supply the figures in the manual. Each key names a file in bench/results. */
export const measurements = {
  api: 'api --rounds 3',
  controllers: 'controllers --whole --rounds 3 --nodes 200 --pods 1000 --objects 3000',
  'failover-kill': 'failover --fault kill --tries 9',
  'failover-pause': 'failover --fault pause --tries 5',
  'failover-cluster': 'failover --cluster --tries 9',
  start: 'start --rounds 3 --runtime auto',
  idle: 'idle --starts 3 --seconds 20',
  'big-store': 'store --only 1,000,000 --rounds 3',
  store: 'store --quick --tls off --rounds 5',
} as const;
export type Name = keyof typeof measurements;
export const names = Object.keys(measurements) as Name[];

export interface RawFile extends Comparison {
  readonly command: string;
  readonly commit: string;
  readonly machine: string;
  readonly node: string;
  /** the CPU use of the whole machine just before the measurement */
  readonly busyPercent: number;
}

export const rawPath = (name: Name): string => `bench/results/${name}.json`;

export const readRaw = (name: Name): RawFile | undefined =>
  existsSync(rawPath(name)) ? (JSON.parse(readFileSync(rawPath(name), 'utf8')) as RawFile) : undefined;
