import type { Refusal } from '../core/types.ts';
import { RaftUnavailableError } from './types.ts';

type Kind = RaftUnavailableError['kind'];

/** Maps each refusal of the Raft core to an error kind and a message. A refused request never enters the log. */
const refusals: Readonly<Record<Refusal, [kind: Kind, why: string]>> = {
  'no-leader': ['no-leader', 'there is no leader now'],
  'not-leader': ['no-leader', 'this member is not the leader, and does not forward proposals'],
  'not-member': ['no-leader', 'the leader was removed from the cluster, and another is about to take over'],
  transferring: ['no-leader', 'leadership is being handed over'],
  'too-much-uncommitted': [
    'too-many',
    'too many proposals are uncommitted, because the disks of a majority cannot keep up',
  ],
  'change-pending': ['too-many', 'an earlier configuration change is not applied yet'],
  'unsafe-change': ['too-many', 'the change would leave no voters, or needs a joint configuration'],
  'not-a-voter': ['no-leader', 'leadership can be handed to voters only'],
  'too-many-reads': ['too-many', 'too many reads are already waiting'],
  'refused-to-forget': ['no-leader', 'only a follower can forget its leader'],
};

export function refusedError(what: string, refusal: Refusal): RaftUnavailableError {
  const [kind, why] = refusals[refusal];
  return new RaftUnavailableError(kind, `${what} was refused: ${why}`);
}
