import { rateFor } from '../load/measure.ts';
import { sideName, type Side } from '../report/bench-result.ts';
import { StoreProcesses, type StoreKind } from '../targets/store-processes.ts';
import { targetOf } from '../targets/store-target.ts';
import { failLeader } from '../workloads/kill-leader.ts';
import type { StoreWorkload } from '../workloads/store-workloads.ts';
import type { BenchRun } from './bench-run.ts';
import { measureTemporary } from './measure-temporary.ts';

export interface OwnStores {
  /** the cluster sizes to measure, as numbers of replicas */
  readonly sizes: readonly number[];
  readonly hasTls: boolean;
  /** the path of an etcd binary; if set, etcd is measured too */
  readonly etcd?: string | undefined;
  readonly killsLeader?: boolean | undefined;
}

const kill = { fault: 'kill', perSecond: 1000, afterMs: 1500, durationMs: 5000 } as const;

/** Kills each multi-member store's leader during a stream of puts, at a rate that the slowest store can sustain. */
async function killLeaders(run: BenchRun, sides: readonly Side[], groups: readonly StoreProcesses[]): Promise<void> {
  const chosen = sides.filter(({ replicas }) => replicas! > 1);
  const highest = chosen.map((side) => {
    const puts = run.measurements.find((one) => sideName(one) === sideName(side) && !one.isCold);
    return puts?.perSecond ?? Infinity;
  });
  // use at most half the slowest store's throughput, because these puts go through followers, which is slower
  const perSecond = rateFor(kill.perSecond, Math.min(...highest) / 2);
  const { signal, progress } = run.settings;
  for (const side of chosen) {
    progress(`killing the leader under load: ${sideName(side)}`);
    const { failover } = await failLeader(groups[sides.indexOf(side)]!, { ...kill, perSecond, signal });
    run.failovers.push({ ...side, ...failover });
  }
}

/** For each replica count, starts Kuorum's store and, if requested, etcd. Measures the stores in turn. */
export async function measureOwnStores(
  run: BenchRun,
  { sizes, hasTls, etcd, killsLeader = false }: OwnStores,
  workloads: readonly StoreWorkload[],
): Promise<void> {
  const { signal, progress } = run.settings;
  const kinds: StoreKind[] = etcd === undefined ? ['kuorum'] : ['kuorum', 'etcd'];
  const sides = sizes.flatMap((replicas) => kinds.map((target): Side => ({ api: 'etcd', target, replicas, hasTls })));
  const withStarted = async (side: Side, use: (group: StoreProcesses) => Promise<void>): Promise<void> => {
    progress(`starting a temporary store: ${sideName(side)}${hasTls ? ', mutual TLS' : ''}`);
    const group = await StoreProcesses.start(side.target as StoreKind, side.replicas!, { etcd, hasTls, signal });
    try {
      await use(group);
    } finally {
      await group.stop();
    }
  };
  const finish = (groups: readonly StoreProcesses[]): Promise<void> =>
    killsLeader ? killLeaders(run, sides, groups) : Promise.resolve();
  await measureTemporary(run, { sides, withStarted, subjectOf: targetOf, finish }, workloads);
}
