import { sleep, systemClock } from '../../base/clock.ts';
import { messageOf } from '../../base/message-of.ts';
import { callMember } from '../../cluster/cluster.ts';
import type { GrpcClient } from '../../wire/grpc/frames/grpc-client.ts';
import { callEtcd } from '../../store/etcd/client/call-etcd.ts';
import type { ChaosCluster } from '../cluster/chaos-cluster.ts';
import { bytesOf } from '../../check/wire.ts';
import { RestClient } from '../../client/rest-client.ts';
import { until } from '../waits.ts';
import { NotNowError, type Inject } from './injector.ts';

/** `connections * writersPerConnection` exceeds the number of writes that a member can queue (`pendingCommandsMax`). */
const connections = 10;
const writersPerConnection = 1000;
const kubeClients = 16;
/** The flood's clients time out early and retry at once, so the cluster also does work for callers that are gone. */
const floodTimeoutMs = 2000;
const value = new Uint8Array(100);
const key = bytesOf('flood');

const recoveryMs = 60_000;
const probeWrites = 10;
/**
 * A replica has recovered when the probe (`probeMs`) takes at most this many times as long as before the flood, or less
 * than `quickMs`.
 */
const slowdownMax = 3;
const quickMs = 1000;

const put = (client: GrpcClient, timeoutMs: number): Promise<unknown> =>
  callEtcd(client, 'KV/Put', { key, value }, timeoutMs);

/**
 * With `--auth`, the chaos run keeps changing permissions, which can make the store refuse a write. Such a write has
 * still gone through the Raft log, so it counts as answered.
 */
function ignoreAuthChange(error: unknown): void {
  if (!messageOf(error).includes('revision of auth store is old')) throw error;
}

/** Times several consecutive writes. Resolves with Infinity if one fails. */
async function probeMs(cluster: ChaosCluster, name: string): Promise<number> {
  const began = systemClock.monotonicMs();
  try {
    await callMember(cluster.layout, cluster.place(name), async (client) => {
      for (let n = 0; n < probeWrites; n++) await put(client, recoveryMs / probeWrites).catch(ignoreAuthChange);
    });
    return Math.round(systemClock.monotonicMs() - began);
  } catch {
    return Infinity;
  }
}

async function recoveryProblem(cluster: ChaosCluster, name: string, beforeMs: number): Promise<string | undefined> {
  let ms = Infinity;
  const isQuick = async () => (ms = await probeMs(cluster, name)) <= Math.max(quickMs, slowdownMax * beforeMs);
  if (await until(isQuick, recoveryMs)) return undefined;
  const now = ms === Infinity ? 'fail' : `take ${ms} ms`;
  return `${name} has not recovered after ${recoveryMs / 1000} s: ${probeWrites} writes now ${now}; before the overload they took ${beforeMs} ms`;
}

/** Starts `length` tasks 1 ms apart, so that the first ones can send their calls while the others are being created. */
const times = (length: number, start: () => Promise<unknown>): Promise<unknown> =>
  Promise.all(Array.from({ length }, (_, n) => sleep(n).then(start)));

/** Floods both APIs. Afterwards every replica must soon answer quickly again. */
export const overload: Inject = async ({ cluster, victims, scheduled }) => {
  const beforeMs = Math.max(...(await Promise.all(victims.map((name) => probeMs(cluster, name)))));
  if (beforeMs === Infinity) throw new NotNowError('writes already fail before the overload');
  const endMs = systemClock.monotonicMs() + scheduled.durationMs;
  const counts = { answered: 0, failed: 0 };
  const repeat = async (call: () => Promise<unknown>): Promise<void> => {
    while (systemClock.monotonicMs() < endMs) {
      try {
        await call();
        counts.answered++;
      } catch {
        counts.failed++;
        await sleep(floodTimeoutMs / 10);
      }
    }
  };
  const place = cluster.place(victims[Math.floor(scheduled.pick * victims.length)]!);
  await Promise.all([
    times(connections, () =>
      callMember(cluster.layout, place, (client) =>
        times(writersPerConnection, () => repeat(() => put(client, floodTimeoutMs))),
      ),
    ),
    times(kubeClients, async () => {
      const rest = RestClient.of(cluster.layout.kubeconfig);
      await repeat(() =>
        rest.request('GET', '/apis/rbac.authorization.k8s.io/v1/clusterroles', { timeoutMs: floodTimeoutMs }),
      );
      await rest.close();
    }),
  ]);
  return {
    detail: `flooded ${place.name} with writes; ${counts.answered} calls answered, ${counts.failed} refused or timed out`,
    heal: async () => {
      const problems = await Promise.all(victims.map((name) => recoveryProblem(cluster, name, beforeMs)));
      return problems.find((problem) => problem !== undefined);
    },
  };
};
