import type { MemberContext } from '../driver/member-context.ts';

/** The state of a member's connection to another member. */
export interface PeerLink {
  readonly isUp: boolean;
  /** the time since the peer's last message; undefined unless this member is the leader */
  readonly silentMs: number | undefined;
}

/** `name` is the other member's `--name`. An unknown member counts as not connected. */
export function peerLinkTo({ node, stateMachine }: MemberContext, name: string): PeerLink {
  for (const [id, member] of stateMachine.state.members) {
    if (member.name === name) return { isUp: node.connectedMs(id) !== undefined, silentMs: node.silentMs(id) };
  }
  return { isUp: false, silentMs: undefined };
}
