import {
  handleForgetLeader,
  handlePreVoteResponse,
  handleTimeoutNow,
  handleVoteRequest,
  handleVoteResponse,
  learnCommitted,
  noteCandidacy,
  overridesLeases,
  rejectVote,
} from './election.ts';
import { handleAppend, handleHeartbeat, handleSnapshot } from './follower.ts';
import { handleAppendResponse, handleHeartbeatResponse } from './leader.ts';
import { handleProposalAsFollower, handleProposalAsLeader } from './proposing.ts';
import type { Raft } from './raft.ts';
import { handleReadIndexAsFollower, handleReadIndexAsLeader, handleReadIndexResponse } from './read-index.ts';
import { becomeFollower } from './roles.ts';
import { handleTransferAsFollower, handleTransferAsLeader } from './transfer.ts';
import type { Message, MessageType, Refusal, Role } from './types.ts';

/** A handler that drops a request returns the reason. */
type Handler = (raft: Raft, message: Message) => Refusal | undefined | void;
type Handlers = Partial<Record<MessageType, Handler>>;

const voteRequests: Handlers = { vote: handleVoteRequest, 'pre-vote': handleVoteRequest };

/** Wraps a handler so that this member first becomes a follower of the sender, which is the current term's leader. */
const concede =
  (handle: Handler): Handler =>
  (raft, message) => {
    becomeFollower(raft, message.term, message.from);
    return handle(raft, message);
  };

const conceding: Handlers = {
  app: concede(handleAppend),
  heartbeat: concede(handleHeartbeat),
  snap: concede(handleSnapshot),
};

/** The messages that each role handles. It drops all others. */
const handlers: Record<Role, Handlers> = {
  follower: {
    ...voteRequests,
    app: handleAppend,
    heartbeat: handleHeartbeat,
    snap: handleSnapshot,
    prop: handleProposalAsFollower,
    'read-index': handleReadIndexAsFollower,
    'read-index-resp': handleReadIndexResponse,
    'transfer-leader': handleTransferAsFollower,
    'vote-resp': handleVoteResponse,
    'timeout-now': handleTimeoutNow,
    'forget-leader': handleForgetLeader,
  },
  'pre-candidate': {
    ...voteRequests,
    ...conceding,
    'pre-vote-resp': handlePreVoteResponse,
    'vote-resp': handleVoteResponse,
  },
  candidate: { ...voteRequests, ...conceding, 'vote-resp': handleVoteResponse },
  leader: {
    ...voteRequests,
    prop: handleProposalAsLeader,
    'app-resp': handleAppendResponse,
    'heartbeat-resp': handleHeartbeatResponse,
    'read-index': handleReadIndexAsLeader,
    'transfer-leader': handleTransferAsLeader,
  },
};

const fromLeaderOnly: ReadonlySet<MessageType> = new Set(['app', 'heartbeat', 'snap']);
/** Requests that are valid in any term. They carry term 0. */
const withoutTerm: ReadonlySet<MessageType> = new Set(['prop', 'read-index', 'transfer-leader', 'forget-leader']);

/** Handles one message. Returns the reason if it drops a request. */
export function step(raft: Raft, message: Message): Refusal | undefined {
  if (message.commitTerm !== undefined) learnCommitted(raft, message);
  if (!withoutTerm.has(message.type)) {
    if (message.term > raft.term && !admitHigherTerm(raft, message)) return undefined;
    if (message.term < raft.term) {
      answerLowerTerm(raft, message);
      return undefined;
    }
  }
  const handler = handlers[raft.role][message.type];
  if (handler !== undefined) return handler(raft, message) ?? undefined;
  return raft.role === 'leader' ? 'refused-to-forget' : 'no-leader';
}

/** Section 5.1: a member adopts any higher term that it sees. Returns whether to handle the message further. */
function admitHigherTerm(raft: Raft, message: Message): boolean {
  const isPreVote = message.type === 'pre-vote';
  if (isPreVote || message.type === 'vote') {
    if (raft.holdsLease && !overridesLeases(message)) {
      // We heard from the leader recently, so no candidate may depose it (section 6, last part).
      // A pre-vote is rejected explicitly, and a vote request is ignored.
      if (isPreVote) rejectVote(raft, message);
      return false;
    }
  }
  if (isPreVote) return true;
  if (message.type === 'pre-vote-resp' && !message.reject) return true;
  if (fromLeaderOnly.has(message.type)) {
    becomeFollower(raft, message.term, message.from);
  } else {
    becomeFollower(raft, message.term, '', 'higher term');
    if (message.type === 'vote') noteCandidacy(raft, message);
  }
  return true;
}

function answerLowerTerm(raft: Raft, message: Message): void {
  if (message.type === 'pre-vote') {
    // A pre-candidate does not increment its term, so it needs this rejection to catch up with ours.
    rejectVote(raft, message);
  } else if (message.type === 'app' || message.type === 'heartbeat') {
    // Tell the outdated leader our term, so that it steps down. It may not learn our term in any other way, because
    // members that still hear from it ignore our vote requests.
    if (raft.config.preVote || raft.config.checkQuorum) {
      raft.outbox.send({ type: 'app-resp', to: message.from, term: raft.term, index: 0 });
    }
  }
}
