import { existsSync, readFileSync } from 'node:fs';
import type { Comparison } from '../report/comparison.ts';

/** The benchmark runs that supply the figures in the manual. Each key names a file in bench/results. */
export const measurements = {
  api: { node: 24, args: 'api --rounds 3' },
  controllers: { node: 24, args: 'controllers --whole --rounds 3 --nodes 200 --pods 1000 --objects 3000' },
  'failover-kill': { node: 24, args: 'failover --fault kill --tries 9' },
  'failover-pause': { node: 24, args: 'failover --fault pause --tries 5' },
  'failover-cluster': { node: 24, args: 'failover --cluster --tries 9' },
  start: { node: 24, args: 'start --rounds 3 --runtime auto' },
  idle: { node: 24, args: 'idle --starts 3 --seconds 20' },
  'big-store': { node: 24, args: 'store --only 1,000,000 --rounds 3' },
  store: { node: 24, args: 'store --quick --tls off --rounds 5' },
  'store-node-20': { node: 20, args: 'store --quick --tls off --rounds 3' },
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
