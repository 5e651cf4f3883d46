import { sleep, type Clock } from '../../../base/clock.ts';
import { messageOf } from '../../../base/message-of.ts';
import type { EtcdMemberOptions } from '../options/member-options.ts';
import { type CallPeer, type HashRequest, type MemberHash, callAnyUrl } from '../driver/ask-peer.ts';
import { DataInconsistencyError } from '../state-machine/errors.ts';
import type { StoreState } from '../state-machine/store-state.ts';
import { hashPath, hashScheme, type HashAnswer } from './peer-hash.ts';
import { compare } from './verdict.ts';

export interface StartCheckParts {
  readonly options: Pick<EtcdMemberOptions, 'dataDir' | 'name' | 'log'>;
  readonly memberId: string;
  readonly clusterId: string;
  readonly state: StoreState;
  readonly clock: Clock;
  readonly callPeer: CallPeer | undefined;
  /** rejects if a peer lists this member as removed */
  readonly refuseIfRemoved: () => Promise<void>;
}

const askTimeoutMs = 2000;
/** A peer that starts meanwhile may settle which member is right. */
const attemptsMax = 4;
const retryMs = 1000;

async function ask(callPeer: CallPeer, urls: readonly string[], request: HashRequest): Promise<HashAnswer | string> {
  try {
    const answer = await callAnyUrl<HashAnswer>(callPeer, urls, hashPath, request, askTimeoutMs);
    return answer.scheme === hashScheme ? answer : 'it uses a different hash algorithm';
  } catch (error) {
    return messageOf(error);
  }
}

/**
 * Before a member serves clients, its data must equal that of its peers at the same revision. Peers that return no
 * comparable hash are ignored. A member that differs from some peers starts only if a majority agrees with it.
 */
export async function checkAtStart(parts: StartCheckParts): Promise<void> {
  const { options, memberId, clusterId, state, callPeer } = parts;
  const others = [...state.members].filter(([id]) => id !== memberId);
  if (callPeer === undefined || others.length === 0 || state.mvcc.revision === 1) return;
  let skipped: string[] = [];
  const askAll = async ({ revision, compactRevision }: MemberHash): Promise<MemberHash[]> => {
    const request: HashRequest = { clusterId, revision, compactRevision, waitMs: 0 };
    const answers = await Promise.all(others.map(([, { peerUrls }]) => ask(callPeer, peerUrls, request)));
    skipped = answers.filter((answer) => typeof answer === 'string');
    return answers.filter((answer) => typeof answer !== 'string');
  };
  let { own, verdict } = await compare(memberId, () => state, askAll);
  for (let attempt = 1; verdict.kind === 'split' && skipped.length > 0 && attempt < attemptsMax; attempt++) {
    await sleep(retryMs, parts.clock);
    ({ own, verdict } = await compare(memberId, () => state, askAll));
  }
  const { revision, compactRevision } = own;
  if (verdict.kind === 'same') {
    options.log.info(
      { revision, compactRevision, checked: verdict.checked, skipped },
      'the data matches that of the other members',
    );
    return;
  }
  if (verdict.kind === 'odd' && !verdict.members.includes(memberId)) {
    options.log.error(
      { members: verdict.members, revision },
      'the data of some members differs from the majority; this member agrees with the majority',
    );
    return;
  }
  // a peer that has continued alone after --force-new-cluster differs, although this member's data is intact
  await parts.refuseIfRemoved();
  const found =
    `member ${memberId} (${options.name}) found data inconsistency with peers: ` +
    `the data in ${options.dataDir} at revision ${revision} differs from theirs`;
  // not a DataInconsistencyError, which would get this member's data replaced
  if (verdict.kind === 'split') {
    throw new Error(
      `${found}, and no majority shows which is right. Stop all members, and find the damaged one with ` +
        '`kuorum verify`. Move its data away, start the others, and replace it',
    );
  }
  throw new DataInconsistencyError(
    `${found}. Remove this member and add a new one in its place, or restore the cluster from a backup; ` +
      '--feature-gates=InitialCorruptCheck=false skips this check',
  );
}
