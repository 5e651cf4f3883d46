import { pollUntil } from '../../../base/time/poll-until.ts';
import { GrpcError, grpcCode } from '../../../wire/grpc/server.ts';
import { MvccStore } from '../../mvcc/mvcc-store.ts';
import { noSink } from '../state-machine/apply-entry.ts';
import type { MemberContext } from '../driver/member-context.ts';
import type { MemberHash, HashRequest } from '../driver/ask-peer.ts';

export const hashPath = '/kuorum.store.v1.Peer/HashKV';

export interface HashAnswer extends MemberHash {
  readonly scheme: number;
}

const waitMsMax = 5000;
const pollMs = 10;

function fingerprint(): number {
  const store = new MvccStore(noSink);
  store.put({ key: new Uint8Array([1, 2, 3]), value: new Uint8Array([4, 5]) });
  store.deleteRange({ key: new Uint8Array([1, 2, 3]) });
  return store.hash().hash;
}

/**
 * The hash of a small fixed store, which identifies the hash algorithm. A peer that reports a different value uses a
 * different algorithm, so a mismatch with its hashes does not count as corruption.
 */
export const hashScheme = fingerprint();

/**
 * Returns this member's hash at the revision that a peer requests, or at its own if it does not reach that one in time.
 * Throws if it has already compacted past the requested revision.
 */
export async function answerHash(context: MemberContext, request: HashRequest): Promise<HashAnswer> {
  const { stateMachine, clock, node } = context;
  const behind = (): boolean => {
    const { revision, compactRevision, compactPending } = stateMachine.state.mvcc;
    return revision < request.revision || compactRevision < request.compactRevision || compactPending;
  };
  await pollUntil(() => !behind() || stateMachine.stopped, Math.min(request.waitMs, waitMsMax), pollMs, { clock });
  // refuse, because `hash` would first finish the compaction's clean-up synchronously and block all other work
  if (stateMachine.state.mvcc.compactPending) throw new GrpcError(grpcCode.unavailable, 'a compaction is under way');
  const { mvcc } = stateMachine.state;
  const { hash, revision, compactRevision } = mvcc.hash(Math.min(request.revision, mvcc.revision));
  return { id: node.id, hash, revision, compactRevision, scheme: hashScheme };
}
