import type { LooseCommand } from '../state-machine/command.ts';
import type { MemberContext } from '../driver/member-context.ts';
import type { Caller } from '../auth/authorizer.ts';

/**
 * Proposes a client's command to Raft. If authentication is enabled, adds the user's name to the command. In that case,
 * `needs` = 'user' refuses anonymous clients at once. Permissions are checked when the command is applied.
 */
export function propose(context: MemberContext, call: Caller, command: LooseCommand, needs?: 'user'): Promise<object> {
  if (!context.stateMachine.state.auth.enabled) return context.proposer.submit(command);
  return context.auth.signed(call, command, needs).then((signed) => context.proposer.submit(signed));
}
