import { messageOf } from '../../base/message-of.ts';
import { nameSuffix } from '../../base/random.ts';
import { UserError } from '../../base/user-error.ts';
import { sideName } from '../report/bench-result.ts';
import type { Side } from '../report/bench-result.ts';
import type { StoreAccess } from '../targets/store-client.ts';
import { StoreProcesses } from '../targets/store-processes.ts';
import { connect, foreignTarget, keysBelow, targetOf } from '../targets/store-target.ts';
import type { StoreTarget } from '../targets/store-target.ts';
import { killLeader } from '../workloads/kill-leader.ts';
import type { StoreWorkload } from '../workloads/store-workloads.ts';
import type { BenchRun } from './bench-run.ts';

export interface OwnStores {
  readonly replicas: number;
  readonly hasTls: boolean;
  /** the program of etcd, to measure it too */
  readonly etcd?: string | undefined;
  readonly killsLeader?: boolean | undefined;
}

/** Starts Kuorum's store, and etcd if it is wanted, and lets them take turns. Each cold workload gets new processes. */
export async function measureOwnStores(
  run: BenchRun,
  stores: OwnStores,
  workloads: readonly StoreWorkload[],
): Promise<void> {
  const { replicas, hasTls, etcd, killsLeader = false } = stores;
  const { signal, progress } = run.settings;
  const sideOf = (target: string): Side => ({ api: 'etcd', target, replicas, hasTls });
  const groups: StoreProcesses[] = [];
  const cold = workloads.filter(({ isCold }) => isCold);
  try {
    for (const peer of etcd === undefined ? (['kuorum'] as const) : (['kuorum', 'etcd'] as const)) {
      progress(`starting a temporary store: ${sideName(sideOf(peer))}${hasTls ? ', mutual TLS' : ''}`);
      for (let i = 0; i < Math.max(1, cold.length); i++) {
        if (i > 0) await groups.pop()!.stop();
        const group = await StoreProcesses.start(peer, replicas, { etcd, hasTls, signal });
        groups.push(group);
        if (i < cold.length) await run.measure(cold[i]!, await targetOf(group), sideOf(peer));
      }
    }
    for (const workload of workloads.filter(({ isCold }) => !isCold)) {
      for (const group of groups) await run.measure(workload, await targetOf(group), sideOf(group.peer));
    }
    for (const group of killsLeader ? groups : []) {
      progress(`killing the leader under load: ${sideName(sideOf(group.peer))}`);
      const puts = run.measurements.find((one) => sideName(one) === sideName(sideOf(group.peer)) && !one.isCold);
      run.failovers.push({ ...sideOf(group.peer), ...(await killLeader(group, puts?.perSecond ?? Infinity, signal)) });
    }
  } finally {
    await Promise.all(groups.map((group) => group.stop()));
  }
}

async function deleteKeys(target: StoreTarget): Promise<void> {
  const [client] = await connect(target, 1);
  await client!.call('KV/DeleteRange', keysBelow(target.prefix)).finally(() => client!.close());
}

/** Measures a store that somebody else runs, below a new prefix, and deletes the keys. */
export async function measureForeignStore(
  run: BenchRun,
  { urls, access }: { readonly urls: readonly string[]; readonly access: StoreAccess },
  workloads: readonly StoreWorkload[],
): Promise<void> {
  const target = foreignTarget(urls, access, `/kuorum-bench/${nameSuffix(8)}/`);
  for (const url of urls) {
    // this shows before any load that each member can be reached, and that the keys can be removed
    await deleteKeys({ ...target, urls: [url] }).catch((error: unknown) => {
      throw new UserError(`cannot write below /kuorum-bench/ at ${url}: ${messageOf(error)}`, 1, { cause: error });
    });
  }
  run.settings.progress(`writing below ${target.prefix}`);
  try {
    for (const workload of workloads) await run.measure(workload, target, { api: 'etcd', target: urls.join(',') });
  } finally {
    await deleteKeys(target).then(
      () => run.settings.progress(`deleted the keys below ${target.prefix}`),
      (error: unknown) => run.leave(`the keys below ${target.prefix}`, error),
    );
  }
}
