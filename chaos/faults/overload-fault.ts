import { sleep, systemClock } from '../../base/clock.ts';
import { messageOf } from '../../base/message-of.ts';
import { callMember } from '../../cluster/membership/call-member.ts';
import type { GrpcClient } from '../../grpc/frames/grpc-client.ts';
import { callEtcd } from '../../store/etcd/client/call-etcd.ts';
import type { ChaosCluster } from '../cluster/chaos-cluster.ts';
import { bytesOf } from '../load/etcd-wire.ts';
import { KubeRest } from '../load/kube-rest.ts';
import type { Inject } from './injector.ts';

/** Together, more writers than a member lets wait (`pendingCommandsMax`). */
const connections = 10;
const writersPerConnection = 1000;
const kubeClients = 16;
/** The clients of the flood give up early and try again at once, so the cluster also works for callers that have left. */
const floodTimeoutMs = 1000;
const value = new Uint8Array(100);
const key = bytesOf('flood');

const recoveryMs = 30_000;
/** A replica has recovered when it acknowledges this many writes in a row, each within `floodTimeoutMs`. */
const quickWrites = 10;

const put = (client: GrpcClient): Promise<unknown> => callEtcd(client, 'KV/Put', { key, value }, floodTimeoutMs);

async function recoveryProblem(cluster: ChaosCluster, name: string): Promise<string | undefined> {
  const deadline = systemClock.monotonicMs() + recoveryMs;
  for (;;) {
    try {
      await callMember(cluster.layout, cluster.place(name), async (client) => {
        for (let n = 0; n < quickWrites; n++) await put(client);
      });
      return undefined;
    } catch (error) {
      if (systemClock.monotonicMs() > deadline) {
        return `${name} was still slow ${recoveryMs / 1000} s after the overload: ${messageOf(error)}`;
      }
      await sleep(100);
    }
  }
}

/** Floods both APIs. Afterwards every replica must soon answer quickly again. */
export const overload: Inject = async ({ cluster, victims, planned }) => {
  const endMs = systemClock.monotonicMs() + planned.durationMs;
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
  const times = <T>(length: number, start: () => Promise<T>): Promise<T[]> =>
    Promise.all(Array.from({ length }, start));
  const place = cluster.place(victims[Math.floor(planned.pick * victims.length)]!);
  await Promise.all([
    times(connections, () =>
      callMember(cluster.layout, place, (client) => times(writersPerConnection, () => repeat(() => put(client)))),
    ),
    times(kubeClients, async () => {
      const rest = new KubeRest(cluster.layout.kubeconfig);
      await repeat(() => rest.statusOf('/apis/rbac.authorization.k8s.io/v1/clusterroles', floodTimeoutMs));
      await rest.close();
    }),
  ]);
  return {
    detail: `writes at ${place.name}; ${counts.answered} calls answered, ${counts.failed} refused or given up`,
    heal: async () => {
      const problems = await Promise.all(victims.map((name) => recoveryProblem(cluster, name)));
      return problems.find((problem) => problem !== undefined);
    },
  };
};
