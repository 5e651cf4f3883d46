import { processStateOf } from '../../base/system/process-table.ts';
import type { ClusterStatus, ReplicaStatus } from '../../cluster/cluster.ts';
import { eventually } from '../../testing/eventually.ts';
import type { LocalCluster } from '../../testing/local-cluster.ts';
import type { Writer } from './writers.ts';
import { median } from '../../bench/report/median.ts';
import { sleep } from '../../base/clock.ts';

export interface Outage {
  readonly replica: string;
  /** for each writer, the time from the leader's kill or pause until a write that began afterwards was acknowledged */
  readonly outagesMs: readonly number[];
}

const pollMs = 2;
const recoveryTimeoutMs = 120_000;

/** True if every replica is healthy, with the same revision and hash of the whole store. */
export function converged(status: ClusterStatus): boolean {
  const [first, ...others] = status.replicas;
  return (
    status.replicas.every((replica) => replica.health === 'healthy' && replica.hash !== null) &&
    status.replicas.filter((replica) => replica.role === 'leader').length === 1 &&
    others.every((other) => other.revision === first?.revision && other.hash === first?.hash)
  );
}

/** Returns the median duration of a write. Tests judge outages relative to it, to allow for a busy machine. */
export const usualWriteMs = (writers: readonly Writer[]): number =>
  median(writers.flatMap(({ acknowledged }) => acknowledged.map(({ startedMs, endedMs }) => endedMs - startedMs)));

async function nextAcknowledged(writer: Writer, sinceMs: number): Promise<number> {
  for (let from = 0; performance.now() < sinceMs + recoveryTimeoutMs; await sleep(pollMs)) {
    const found = writer.acknowledged.slice(from).find((write) => write.startedMs >= sinceMs);
    if (found) return found.endedMs - sinceMs;
    from = Math.max(0, writer.acknowledged.length - 1);
  }
  throw new Error(`no write acknowledged within ${recoveryTimeoutMs} ms`);
}

/** Runs `kuorum kill leader` or `kuorum pause leader`, and measures how long each writer had to wait. */
export async function faultLeader(
  cluster: LocalCluster,
  command: 'kill' | 'pause',
  writers: readonly Writer[],
): Promise<Outage> {
  const status = await cluster.until('one leader', (s) => s.replicas.filter((r) => r.role === 'leader').length === 1);
  // watch all running replicas, because on a busy machine the leader may change before the command starts
  const running = status.replicas.filter(({ pid }) => processStateOf(pid ?? 0) === 'running');
  const reached = (): ReplicaStatus | undefined => running.find(({ pid }) => processStateOf(pid ?? 0) !== 'running');
  // retry the command, because it fails while there is no leader
  const commandSucceeds = async (): Promise<boolean> => (await cluster.tryRun(command, 'leader')).code === 0;
  const struck = eventually(`kuorum ${command} leader succeeds`, commandSucceeds, recoveryTimeoutMs);
  struck.catch(() => {}); // awaited below
  const deadline = performance.now() + recoveryTimeoutMs;
  for (; reached() === undefined; await sleep(pollMs)) {
    if (performance.now() > deadline) throw new Error(`kuorum ${command} leader did not affect any replica`);
  }
  const replica = reached()?.name ?? '';
  const sinceMs = performance.now();
  const outagesMs = await Promise.all(writers.map((writer) => nextAcknowledged(writer, sinceMs)));
  await struck;
  return { replica, outagesMs };
}
