import type { Entry, LogIndex, Message, NodeId, Term } from '../types.ts';
import { InvariantViolation, throwRegression } from './invariant-violation.ts';
import type { MemberView } from './member-view.ts';
import { areMembers, membersOf, type Members, textOfMembers } from './members.ts';
import { type EntryRecord, isContentOf, MemberShadow } from './member-shadow.ts';
import { ReadChecks } from './read-checks.ts';

/** The checker remembers the votes of this many recent terms. */
const termsOfVotesMax = 256;

/**
 * Checks Raft's invariants (figure 3 of the paper) after each step of a member. It examines only the changes since the
 * previous step, so that `observe` can be called hundreds of thousands of times a second.
 *
 * Log matching is checked entry by entry: entries with the same index and term must have the same content and the same
 * predecessor on all members. By induction, two logs that share an entry then share all earlier ones.
 *
 * Call `observe` after every call into a member, before its messages are delivered. Call `sent` with each message
 * when it is actually sent, which may be after a write to the disk. Call `restarted` when a member starts again.
 * Every member that becomes leader must be observed. The first observed state of a member is assumed to be correct.
 */
export class RaftInvariants {
  /** the leader of each term */
  readonly leaders = new Map<Term, NodeId>();
  /** the highest index that a leader has committed */
  maxCommitted: LogIndex = 0;
  readonly #members = new Map<NodeId, MemberShadow>();
  /** the same members as a list, which is faster to visit after each step */
  #shadows: readonly MemberShadow[] = [];
  /** all entries ever seen at each index, by term */
  readonly #entries: (EntryRecord[] | undefined)[] = [];
  /** the committed entry of each index */
  readonly #committed: (EntryRecord | undefined)[] = [];
  /** the commit index of each term's leader, in the order of terms */
  readonly #commitOfTerm: { term: Term; index: LogIndex }[] = [];
  readonly #votes = new Map<Term, Map<NodeId, NodeId>>();
  /** the latest vote that each member has cast, which may be for itself */
  readonly #lastVotes = new Map<NodeId, { readonly term: Term; readonly to: NodeId }>();
  #greatestTerm: Term = 0;
  /** votes up to this term are unknown or forgotten */
  #votesUnknownTo: Term = Number.MAX_SAFE_INTEGER;
  /** each configuration with the index at which it takes effect, in ascending order */
  readonly #configurations: { readonly index: LogIndex; readonly members: Members }[] = [];
  readonly reads = new ReadChecks(() => this.maxCommitted);

  observe(view: MemberView): void {
    let member = this.#members.get(view.id);
    if (member === undefined) {
      member = this.#begin(view);
    } else if (member.view !== view) {
      member.view = view;
    }
    if (view.term > this.#greatestTerm) this.#beginTerm(view);
    if (member.term === 0) this.#checkKeepsVote(view);
    this.#checkGoesForward(member, view);
    this.#syncLog(member, view);
    // skip a member that has just restarted: its Raft core does not know the applied configuration changes yet
    if (view.applied !== member.applied && member.term > 0) this.#checkConfiguration(member, view);
    if (view.role === 'candidate' && (member.role !== 'candidate' || member.term !== view.term))
      this.#checkCandidate(view);
    if (view.role === 'leader') this.#checkMatches(view);
    if (view.role === 'leader' && (member.role !== 'leader' || member.term !== view.term)) this.#elected(view);
    if (view.commit > member.commit) this.#advanceCommit(member, view);
    member.remember(view);
  }

  /**
   * Call this when a member starts again. `diskLost` means that it has lost durable data (a wiped or repaired disk).
   */
  restarted(id: NodeId, diskLost = false): void {
    const member = this.#members.get(id);
    if (member === undefined) return;
    if (diskLost) {
      this.#members.delete(id);
      this.#shadows = [...this.#members.values()];
      this.#lastVotes.delete(id);
    } else member.restarted();
  }

  /** Checks a message that a member sends. */
  sent(message: Message): void {
    const asks = message.type === 'vote';
    if ((!asks && message.type !== 'vote-resp') || message.reject === true) return;
    this.#lastVotes.set(message.from, { term: message.term, to: asks ? message.from : message.to });
    if (asks) return;
    const votes = this.#votesOf(message.term);
    const before = votes.get(message.from);
    if (before !== undefined && before !== message.to) {
      const text = `${message.from} votes for ${before} and for ${message.to} in term ${message.term}`;
      throw new InvariantViolation('one vote a term', text);
    }
    votes.set(message.from, message.to);
  }

  /** Checks an entry that a member's state machine applies. */
  applied(id: NodeId, entry: Entry): void {
    const member = this.#members.get(id);
    if (member?.appliedEntry !== undefined && entry.index !== member.appliedEntry + 1) {
      const text = `${id} applies ${entry.index} after ${member.appliedEntry}`;
      throw new InvariantViolation('state-machine safety', text);
    }
    if (member) {
      member.appliedEntry = entry.index;
      const { durableIndex } = member.view;
      if (entry.index > durableIndex && durableIndex > 0) {
        const text = `${id} applies ${nameOf(entry)}, but its own disk has the log only up to ${durableIndex}`;
        throw new InvariantViolation('state-machine safety', text);
      }
    }
    const known = this.#committed[entry.index];
    if (known === undefined) {
      throw new InvariantViolation('state-machine safety', `${id} applies ${nameOf(entry)}, which no leader committed`);
    }
    if (known.term !== entry.term || !isContentOf(entry, known)) {
      const text = `${id} applies ${nameOf(entry)}, but entry ${entry.index} of term ${known.term} is committed`;
      throw new InvariantViolation('state-machine safety', text);
    }
  }

  /** Call this when a member's state machine starts from a snapshot or its saved state. */
  appliedUpTo(id: NodeId, index: LogIndex): void {
    const member = this.#members.get(id);
    if (member) member.appliedEntry = index;
  }

  #votesOf(term: Term): Map<NodeId, NodeId> {
    const known = this.#votes.get(term);
    if (known !== undefined) return known;
    if (this.#votes.size === 0) this.#votesUnknownTo = term - 1;
    const votes = new Map<NodeId, NodeId>();
    this.#votes.set(term, votes);
    for (const old of this.#votes.keys()) {
      if (this.#votes.size <= termsOfVotesMax) break;
      this.#votes.delete(old);
      this.#votesUnknownTo = Math.max(this.#votesUnknownTo, old);
    }
    return votes;
  }

  #begin(view: MemberView): MemberShadow {
    const member = new MemberShadow(view);
    this.#members.set(view.id, member);
    this.#shadows = [...this.#members.values()];
    for (let i = member.base + 1; i <= view.lastIndex; i++) {
      const record = this.#record(view, i, true);
      member.push(record.term);
      if (i <= view.commit) this.#committed[i] ??= record;
    }
    member.remember(view);
    if (view.commit > this.maxCommitted) this.maxCommitted = view.commit;
    if (view.term > this.#greatestTerm) this.#greatestTerm = view.term;
    // Record the role as follower, so that a member that is first seen as a leader still goes
    // through the election checks.
    member.role = 'follower';
    return member;
  }

  /** Checks that pre-votes and isolated members do not raise the term (thesis, section 9.6). */
  #beginTerm({ id, term, role }: MemberView): void {
    this.#greatestTerm = term;
    if (role === 'candidate' || role === 'leader') return;
    throw new InvariantViolation(
      'terms begin with a candidacy',
      `${id} is ${role} of term ${term}, in which no member campaigned`,
    );
  }

  /** Checks that a member keeps its term and vote after a restart. */
  #checkKeepsVote({ id, term, vote }: MemberView): void {
    const lastVote = this.#lastVotes.get(id);
    if (lastVote === undefined || term > lastVote.term || (term === lastVote.term && vote === lastVote.to)) return;
    const text = `${id} starts in term ${term} with a vote for ${vote || 'nobody'}, but had voted for ${lastVote.to} in term ${lastVote.term}`;
    throw new InvariantViolation('one vote a term', text);
  }

  #checkGoesForward(member: MemberShadow, view: MemberView): void {
    if (view.term < member.term) throwRegression(view, 'term', member.term, view.term);
    if (view.commit < member.commit) throwRegression(view, 'commit index', member.commit, view.commit);
    if (view.applied < member.applied) throwRegression(view, 'applied index', member.applied, view.applied);
    if (view.applied > view.commit || view.commit > view.lastIndex) {
      const text = `${view.id} has applied index ${view.applied}, commit index ${view.commit} and last index ${view.lastIndex}, which are out of order`;
      throw new InvariantViolation('state-machine safety', text);
    }
    if (view.term === member.term && member.vote !== '' && view.vote !== member.vote) {
      throw new InvariantViolation(
        'one vote a term',
        `${view.id} changes its vote of term ${view.term} from ${member.vote} to ${view.vote === '' ? 'none' : view.vote}`,
      );
    }
  }

  #syncLog(member: MemberShadow, view: MemberView): void {
    const { lastIndex } = view;
    if (lastIndex === member.lastIndex && view.termAt(lastIndex) === member.lastTerm) return;
    const kept = member.lastUnchangedIndex(view);
    if (kept < member.lastIndex && view.firstIndex - 1 <= kept) this.#checkMayReplace(member, view, kept);
    member.keepTo(kept, view);
    for (let i = member.lastIndex + 1; i <= lastIndex; i++) member.push(this.#record(view, i, false).term);
  }

  /** Checks that a member that dropped its entries after index `kept` was allowed to do so. */
  #checkMayReplace(member: MemberShadow, view: MemberView, kept: LogIndex): void {
    if (member.role === 'leader' && view.role === 'leader' && member.term === view.term) {
      const text = `${view.id}, leader of term ${view.term}, drops its entry ${kept + 1}`;
      throw new InvariantViolation('leader append-only', text);
    }
    if (kept < member.commit) {
      const text = `${view.id} drops entry ${kept + 1}, but had committed up to ${member.commit}`;
      throw new InvariantViolation('committed is never lost', text);
    }
    if (kept < member.durableBeforeRestart) {
      const text = `${view.id} starts without entry ${kept + 1}, which it had made durable`;
      throw new InvariantViolation('committed is never lost', text);
    }
  }

  #record(view: MemberView, index: LogIndex, given: boolean): EntryRecord {
    const entry = view.entryAt(index);
    const previousTerm = view.termAt(index - 1);
    if (entry === undefined || previousTerm === undefined) {
      throw new InvariantViolation('log matching', `the log of ${view.id} has a hole at ${index}`);
    }
    const records = (this.#entries[index] ??= []);
    const known = records.find(({ term }) => term === entry.term);
    if (known === undefined) {
      if (!given && (view.role !== 'leader' || entry.term !== view.term)) {
        throw new InvariantViolation('log matching', `${view.id} holds ${nameOf(entry)}, which no leader appended`);
      }
      const record = { term: entry.term, type: entry.type, data: entry.data, previousTerm };
      records.push(record);
      return record;
    }
    const isSame = isContentOf(entry, known);
    if (!isSame || known.previousTerm !== previousTerm) {
      const what = isSame ? `after term ${previousTerm}, not ${known.previousTerm}` : 'with different content';
      throw new InvariantViolation('log matching', `${view.id} holds ${nameOf(entry)} ${what}`);
    }
    return known;
  }

  /**
   * Checks that all members have the same configuration at the same applied index. A restart or a snapshot must not
   * bring back an older configuration.
   */
  #checkConfiguration(member: MemberShadow, view: MemberView): void {
    // while a snapshot replaces the log, the snapshot's configuration is already in effect
    if (view.durableIndex === 0 || view.applied === 0) return;
    let since = Math.max(member.applied, view.firstIndex - 1);
    for (let i = since + 1; i <= view.applied; i++) if (view.entryAt(i)?.type === 'conf-change') since = i;
    const known = this.#configurations.findLast(({ index }) => index <= view.applied);
    if (known === undefined || (since > known.index && view.entryAt(since)?.type === 'conf-change')) {
      const position = this.#configurations.findLastIndex(({ index }) => index < since) + 1;
      this.#configurations.splice(position, 0, { index: since, members: membersOf(view) });
    } else if (!areMembers(known.members, view)) {
      const seen = textOfMembers(view);
      const expected = textOfMembers(known.members);
      const text = `${view.id} has the configuration ${seen} at index ${view.applied}, but ${expected} has been in force since index ${known.index}`;
      throw new InvariantViolation('state-machine safety', text);
    }
  }

  /**
   * Checks that a candidate has applied every committed configuration change, because the change may decide who votes.
   */
  #checkCandidate(view: MemberView): void {
    for (let i = view.applied + 1; i <= view.commit; i++) {
      if (view.entryAt(i)?.type !== 'conf-change') continue;
      const text = `${view.id} campaigns in term ${view.term}, but has not applied the committed configuration change ${i}`;
      throw new InvariantViolation('election safety', text);
    }
  }

  /** Followers must hold every entry that the leader counts as acknowledged. */
  #checkMatches(view: MemberView): void {
    if (view.matchOf === undefined) return;
    for (const shadow of this.#shadows) {
      const { view: holder, acknowledged } = shadow;
      if (holder === view) continue;
      const match = view.matchOf(holder.id);
      if (match === 0 || (match === acknowledged.index && view.term === acknowledged.term)) continue;
      shadow.acknowledged = { term: view.term, index: match };
      // a follower that is in a later term may have replaced entries that it had acknowledged to this leader
      if (holder.term > view.term) continue;
      const term = view.termAt(match);
      const isKnown = term !== undefined && match >= holder.firstIndex;
      if (match <= holder.lastIndex && (!isKnown || holder.termAt(match) === term)) continue;
      const text = `${view.id} leads term ${view.term} and counts ${holder.id} as holding entry ${match} of term ${term}, but ${holder.id} lacks it`;
      throw new InvariantViolation('log matching', text);
    }
  }

  #elected(view: MemberView): void {
    const { id, term } = view;
    const other = this.leaders.get(term);
    if (other !== undefined && other !== id) {
      throw new InvariantViolation('election safety', `${other} and ${id} both lead term ${term}`);
    }
    this.leaders.set(term, id);
    this.#checkVotedByQuorum(view);
    // Check only commits of earlier terms: if this leader's votes were delayed, a later term may already have commits.
    const committed = this.#commitOfTerm.findLast((commit) => commit.term < term);
    if (committed === undefined || view.firstIndex > committed.index) return;
    const expected = this.#committed[committed.index]?.term;
    if (expected === undefined || view.termAt(committed.index) === expected) return;
    const text = `${id} leads term ${term} without entry ${committed.index} of term ${expected}, committed in term ${committed.term}`;
    throw new InvariantViolation('leader completeness', text);
  }

  #checkVotedByQuorum(view: MemberView): void {
    if (view.term <= this.#votesUnknownTo) return;
    const votes = this.#votes.get(view.term);
    const voted = (id: NodeId): boolean => votes?.get(id) === view.id || (id === view.id && view.vote === id);
    for (const half of [view.voters, view.votersOutgoing]) {
      if (isMajority(half, voted)) continue;
      const text = `${view.id} leads term ${view.term} without the votes of a majority of (${[...half].join(' ')})`;
      throw new InvariantViolation('election safety', text);
    }
  }

  #advanceCommit(member: MemberShadow, view: MemberView): void {
    const leads = view.role === 'leader';
    this.#checkSnapshot(member, view);
    for (let i = Math.max(member.commit + 1, view.firstIndex); i <= view.commit; i++) {
      const record = this.#record(view, i, false);
      const known = this.#committed[i];
      if (known === undefined && leads) {
        this.#committed[i] = record;
      } else if (known === undefined) {
        throw new InvariantViolation('state-machine safety', `${view.id} commits ${i}, which no leader committed`);
      } else if (known !== undefined && known !== record) {
        const text = `${view.id} commits entry ${i} of term ${record.term}, but the committed entry has term ${known.term}`;
        throw new InvariantViolation('state-machine safety', text);
      }
    }
    if (view.commit <= this.maxCommitted || !leads) return;
    this.maxCommitted = view.commit;
    this.#noteCommitOfTerm(view);
    this.#checkDurableOnQuorum(view);
  }

  /** A snapshot must represent committed entries. */
  #checkSnapshot(member: MemberShadow, view: MemberView): void {
    const index = view.firstIndex - 1;
    if (index <= member.commit) return;
    const term = view.termAt(index);
    const known = this.#committed[index]?.term;
    if (known === term || (known === undefined && index <= this.maxCommitted)) return;
    const text = `the log of ${view.id} begins after entry ${index} of term ${term}, but the committed entry has term ${known ?? '(none)'}`;
    throw new InvariantViolation('state-machine safety', text);
  }

  #noteCommitOfTerm({ term, commit }: MemberView): void {
    const last = this.#commitOfTerm.at(-1);
    if (last === undefined || last.term < term) {
      this.#commitOfTerm.push({ term, index: commit });
    } else if (last.term === term) {
      last.index = commit;
    } else {
      const text = `term ${term} commits ${commit} after term ${last.term} had committed ${last.index}`;
      throw new InvariantViolation('leader completeness', text);
    }
  }

  /** Committed entries must survive the loss of any minority of disks. */
  #checkDurableOnQuorum(view: MemberView): void {
    const { commit } = view;
    const term = view.termAt(commit);
    if (term !== view.term) {
      const text = `${view.id} commits entry ${commit} of term ${term} by counting replicas in term ${view.term} (section 5.4.2)`;
      throw new InvariantViolation('leader completeness', text);
    }
    const holds = (id: NodeId): boolean => {
      const other = this.#members.get(id)?.view;
      if (other === undefined || other.durableIndex < commit) return false;
      return other.firstIndex > commit || other.termAt(commit) === term;
    };
    for (const half of [view.voters, view.votersOutgoing]) {
      if (isMajority(half, holds)) continue;
      const text = `${view.id} commits ${commit}, which is not on the disks of a majority of (${[...half].join(' ')})`;
      throw new InvariantViolation('committed is never lost', text);
    }
  }
}

const nameOf = ({ index, term }: Entry): string => `entry ${index} of term ${term}`;

function isMajority(voters: ReadonlySet<NodeId>, agrees: (id: NodeId) => boolean): boolean {
  let count = 0;
  for (const id of voters) if (agrees(id)) count++;
  return 2 * count > voters.size || voters.size === 0;
}
