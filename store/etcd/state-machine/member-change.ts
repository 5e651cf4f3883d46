/**
 * Membership changes in the log: their encoding, the reasons to refuse them, and their effect on the
 * replicated list of members.
 */
import type { ConfChange, ConfChangeSingle } from '../../../raft/core/types.ts';
import type { EtcdErrorName } from './errors.ts';
import { jsonValue, parseJson } from './records.ts';
import type { MemberRecord } from '../options/member-record.ts';
import type { StoreState } from './store-state.ts';

export interface MemberChange {
  readonly kind: 'add' | 'promote' | 'remove' | 'update';
  /** 16 hex digits */
  readonly id: string;
  /** only for 'add' and 'update' */
  readonly peerUrls?: readonly string[];
  /** only for 'add' */
  readonly learner?: boolean;
}

/** A change identified by `session` and `sequence`, so that a retried proposal is appended only once. */
export interface ProposedChange extends MemberChange {
  /** 16 hex digits */
  readonly session: string;
  readonly sequence: number;
}

type Members = Pick<StoreState, 'members' | 'removed'>;

function raftType({ kind, learner }: MemberChange): ConfChangeSingle['type'] {
  if (kind === 'add') return learner === true ? 'add-learner' : 'add-voter';
  if (kind === 'promote') return 'add-voter';
  return kind;
}

export const toConfChange = (change: ProposedChange): ConfChange => ({
  transition: 'auto',
  changes: [{ type: raftType(change), id: change.id }],
  data: jsonValue(change),
});

/** Returns undefined for the Raft core's own changes, such as the end of a joint configuration. */
export function fromConfChange({ data }: ConfChange): ProposedChange | undefined {
  if (data.length === 0) return undefined;
  const change = parseJson<Partial<ProposedChange>>(data);
  return change.kind === undefined ? undefined : (change as ProposedChange);
}

function urlsTaken({ members }: Members, { id, peerUrls = [] }: MemberChange): boolean {
  const taken = new Set([...members].flatMap(([other, { peerUrls: urls }]) => (other === id ? [] : urls)));
  return peerUrls.some((url) => taken.has(url));
}

const learnersOf = ({ members }: Members): number => [...members.values()].filter(({ learner }) => learner).length;

const votersOf = (state: Members): number => state.members.size - learnersOf(state);

/** Returns the reason to refuse the change, in etcd's order of checks; undefined if it is allowed. */
export function changeFault(state: Members, change: MemberChange, maxLearners: number): EtcdErrorName | undefined {
  const { kind, id } = change;
  // the id of a removed member cannot be reused; as in etcd, even an 'add' gets 'member-not-found'
  if (state.removed.has(id)) return 'member-not-found';
  const known = state.members.get(id);
  if (kind === 'add') {
    if (known !== undefined) return 'member-exists';
    if (urlsTaken(state, change)) return 'peer-urls-exist';
    return change.learner === true && learnersOf(state) >= maxLearners ? 'too-many-learners' : undefined;
  }
  if (known === undefined) return 'member-not-found';
  if (kind === 'promote') return known.learner === true ? undefined : 'member-not-learner';
  if (kind === 'remove' && known.learner !== true && votersOf(state) === 1) return 'not-enough-started';
  return kind === 'update' && urlsTaken(state, change) ? 'peer-urls-exist' : undefined;
}

const newMember = ({ peerUrls = [], learner }: MemberChange): MemberRecord => ({
  name: '',
  peerUrls,
  clientUrls: [],
  ...(learner === true && { learner }),
});

/** Applies a change that `changeFault` has allowed. */
export function applyChange({ members, removed }: Members, change: MemberChange): void {
  const { kind, id, peerUrls } = change;
  const known = members.get(id);
  if (kind === 'remove') {
    members.delete(id);
    removed.add(id);
  } else if (kind === 'add') {
    members.set(id, newMember(change));
  } else if (known !== undefined) {
    const { learner: _, ...voter } = known;
    members.set(id, kind === 'promote' ? voter : { ...known, peerUrls: peerUrls ?? known.peerUrls });
  }
}
