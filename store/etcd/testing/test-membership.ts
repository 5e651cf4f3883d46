/** Helpers for tests of membership changes. */
import { eventually } from '../../../testing/eventually.ts';
import type { Member } from '../../../wire/proto/etcd-types.ts';
import { idToBigint } from '../options/member-ids.ts';
import type { EtcdMemberOptions } from '../member/member.ts';
import { TestClient } from './test-client.ts';
import { TestCluster } from './test-cluster.ts';

export interface Changed {
  member: Member;
  members: Member[];
}
export const zero = new Uint8Array(1);
const quick: Partial<EtcdMemberOptions> = { healthyAfterMs: 0 };

export async function start(
  t: { teardown(action: () => unknown): void },
  size: number,
  more: Partial<EtcdMemberOptions> = {},
) {
  const cluster = await TestCluster.start(size, { ...quick, ...more });
  const clients = new Map<number, TestClient>();
  t.teardown(async () => {
    for (const client of clients.values()) client.close();
    await cluster.stop();
  });
  const client = (i: number): TestClient => clients.getOrInsertComputed(i, () => new TestClient(cluster.clientUrl(i)));
  return { cluster, client };
}

export async function refusal(call: Promise<unknown>): Promise<string> {
  try {
    await call;
    return 'accepted';
  } catch (error) {
    const { code, details } = error as { code: number; details: string };
    return `${code} ${details}`;
  }
}

export const idOf = (cluster: TestCluster, i: number): bigint => idToBigint(cluster.members[i]!.id);
export const peerUrlOf = (cluster: TestCluster, i: number): string => cluster.optionsOf(i).initialAdvertisePeerUrls[0]!;

/** Adds a learner, starts and promotes it, and returns its index. */
export async function grow(cluster: TestCluster, asked: TestClient): Promise<number> {
  const memberIndex = await cluster.reserve();
  const { member } = await asked.call<Changed>('Cluster/MemberAdd', {
    peerURLs: [peerUrlOf(cluster, memberIndex)],
    isLearner: true,
  });
  await cluster.startMember(memberIndex);
  await eventually('the learner is promoted', async () => {
    const answer = await refusal(asked.call('Cluster/MemberPromote', { ID: member.ID }));
    if (answer !== 'accepted' && !answer.includes('in sync with leader')) throw new Error(answer);
    return answer === 'accepted';
  });
  await cluster.connected();
  return memberIndex;
}
