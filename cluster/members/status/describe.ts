import { callMember } from '../call-member.ts';
import type { Layout, ReplicaPlace } from '../../state/layout/layout.ts';
import type { MemberDescription } from '../../../store/etcd/services/describe.ts';

const describePath = '/kuorum.Member/Describe';

/** Asks a replica's store member for its status. Rejects if it does not answer within `timeoutMs`. */
export async function describeMember(
  layout: Layout,
  replica: ReplicaPlace,
  timeoutMs = 1000,
): Promise<MemberDescription> {
  const answer = await callMember(layout, replica, (client) => client.unary(describePath, new Uint8Array(), timeoutMs));
  return JSON.parse(Buffer.from(answer).toString()) as MemberDescription;
}

/** Returns a member's errors. An alarm CORRUPT names a member by its decimal ID, so this adds that member's name. */
export const problemsOf = ({ errors, members }: MemberDescription): string[] =>
  errors.map((error) => {
    const named = members.find(({ id }) => error === `memberID:${BigInt(`0x${id}`)} alarm:CORRUPT`);
    return named === undefined ? error : `${error} (${named.name})`;
  });
