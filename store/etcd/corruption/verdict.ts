import { quorumOf } from '../../../raft/core/quorum/majority.ts';
import type { MvccStore } from '../../mvcc/mvcc-store.ts';
import type { MemberHash } from '../driver/ask-peer.ts';

export type Verdict =
  /** `checked` members, including this one, have the same data */
  | { readonly kind: 'same'; readonly checked: number }
  /** a majority of all members has the same data; `members` lists those whose data differs from it */
  | { readonly kind: 'odd'; readonly members: readonly string[] }
  /** members differ, and no majority shows which ones are damaged */
  | { readonly kind: 'split'; readonly groups: readonly (readonly string[])[] };

/**
 * Finds members whose data differs from the majority's (etcd's rule for compaction hashes).
 * Ignores hashes taken at a different revision than `own`. Examples, with letters for members and numbers for hashes:
 *
 *     3 members: A 7, B 7, C 9 → 'odd' (C)      A 7, B 8, C 9 → 'split'      A 7, B 9, C no answer → 'split'
 *     5 members: A 7, B 7, C 7, D 9, E no answer → 'odd' (D)
 */
export function judge(own: MemberHash, answers: readonly MemberHash[], memberCount: number): Verdict {
  const groups = new Map<number, string[]>();
  for (const { id, hash, revision, compactRevision } of [own, ...answers]) {
    if (revision !== own.revision || compactRevision !== own.compactRevision) continue;
    groups.getOrInsert(hash, []).push(id);
  }
  const all = [...groups.values()];
  if (all.length === 1) return { kind: 'same', checked: all[0]!.length };
  const majority = all.find((group) => group.length >= quorumOf(memberCount));
  if (majority === undefined) return { kind: 'split', groups: all };
  return { kind: 'odd', members: all.filter((group) => group !== majority).flat() };
}

/**
 * Compares a member's data with that of its peers. Returns the verdict, and the member's hash that was compared.
 * A peer that is behind answers at its own revision. If the data differs there, all members are compared at that
 * revision: a peer with another history may never catch up.
 */
export async function compare(
  id: string,
  state: () => { readonly mvcc: MvccStore; readonly members: ReadonlyMap<string, unknown> },
  ask: (own: MemberHash) => Promise<MemberHash[]>,
): Promise<{ own: MemberHash; verdict: Verdict }> {
  let own = { id, ...state().mvcc.hash() };
  let answers = await ask(own);
  const { mvcc } = state();
  // revision 1 is the empty store of a member that still waits for its first snapshot
  const differing = answers
    .filter(({ revision }) => revision > 1 && revision < own.revision)
    .filter((each) => each.compactRevision === mvcc.compactRevision && each.hash !== mvcc.hash(each.revision).hash);
  if (differing.length > 0) {
    own = { id, ...mvcc.hash(Math.min(...differing.map(({ revision }) => revision))) };
    answers = await ask(own);
  }
  return { own, verdict: judge(own, answers, state().members.size) };
}
