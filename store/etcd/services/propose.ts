import type { LooseCommand } from '../state-machine/command.ts';
import type { MemberContext } from '../driver/member-context.ts';
import type { Caller } from '../auth/authorizer.ts';

/**
 * Proposes a client's command, with the user's name while authentication is enabled. If `needs` is 'user', it refuses
 * anonymous clients at once. Otherwise permissions are checked only when the command is applied.
 */
export function propose(context: MemberContext, call: Caller, command: LooseCommand, needs?: 'user'): Promise<object> {
  if (!context.machine.state.auth.enabled) return context.proposer.submit(command);
  return context.auth.signed(call, command, needs).then((signed) => context.proposer.submit(signed));
}
