/** Kuorum's goals, relative to the real program in the same run. A ratio is our figure divided by the other one. */
export interface Goal {
  readonly workload: RegExp;
  readonly figure: string;
  /** the least ratio; if absent, lower is better */
  readonly atLeast?: number;
  readonly atMost?: number;
  /** a limit for our figure itself, regardless of the real program's */
  readonly oursAtMost?: number;
}

/** Our leader's busiest thread beside etcd's whole leader, which uses all cores: etcd needs so many of them to keep up. */
export const threadFigure = 'µs: thread / leader';

export const goals: readonly Goal[] = [
  { workload: /^first 3,000 puts, 1 in/, figure: 'calls/s', atLeast: 1 },
  { workload: /^first 3,000 puts, 16 in/, figure: 'calls/s', atLeast: 1.5 },
  { workload: /^puts, 1 in/, figure: 'calls/s', atLeast: 1.5 },
  { workload: /^puts, 128 in/, figure: 'calls/s', atLeast: 3 },
  { workload: /^puts, 128 in/, figure: 'p99 ms at 2000', atMost: 0.6 },
  { workload: /^puts, 128 in/, figure: threadFigure, atMost: 1 / 12, oursAtMost: 14 },
  { workload: /^linearizable gets/, figure: 'calls/s', atLeast: 5 },
  { workload: /^linearizable gets/, figure: threadFigure, atMost: 1 / 20, oursAtMost: 4.5 },
  { workload: /^serializable gets/, figure: 'calls/s', atLeast: 6 },
  { workload: /^serializable gets/, figure: threadFigure, atMost: 1 / 20, oursAtMost: 4 },
  { workload: /^transactions/, figure: 'calls/s', atLeast: 3 },
  { workload: /^ranges/, figure: 'calls/s', atLeast: 2 },
  { workload: /^watch events of 1,000 keys/, figure: 'calls/s', atLeast: 1.5 },
  { workload: /^1,000,000 keys/, figure: 'start ms', atMost: 1 },
  { workload: /^1,000,000 keys/, figure: 'catch-up ms', atMost: 1 },
  { workload: /^1,000,000 keys/, figure: 'resident MiB', atMost: 1 },
  { workload: /^API: creates/, figure: 'calls/s', atLeast: 2 },
  { workload: /^API: single gets/, figure: 'calls/s', atLeast: 3 },
  { workload: /^API: lists of 500/, figure: 'calls/s', atLeast: 5 },
  { workload: /^API: full lists/, figure: 'calls/s', atLeast: 5 },
  { workload: /^API: 1,000 watchers/, figure: 'p99 ms', oursAtMost: 100 },
  { workload: /^API: three replicas/, figure: 'resident MB', oursAtMost: 600 },
  { workload: /^API: three replicas/, figure: 's to ready', oursAtMost: 2 },
  { workload: /^envtest/, figure: 'start, ms', atMost: 0.5 },
  { workload: /^envtest/, figure: 'memory, MB', atMost: 0.4 },
];

/** Returns 'met', 'missed', or '' if there is no goal. */
export function verdict(workload: string, figure: string, ratio: number, ours: number): '' | 'met' | 'missed' {
  const goal = goals.find((each) => each.workload.test(workload) && each.figure === figure);
  if (goal === undefined || !Number.isFinite(ratio)) return '';
  const { atLeast = -Infinity, atMost = Infinity, oursAtMost = Infinity } = goal;
  return ratio >= atLeast && ratio <= atMost && ours <= oursAtMost ? 'met' : 'missed';
}

export const higherIsBetter = (figure: string): boolean => figure.endsWith('/s');
